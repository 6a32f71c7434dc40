//! Sources that find the public address through a tunnel, whose public end is simulated.

mod simulated;
