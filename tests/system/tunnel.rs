//! Sources that find the public address through a real tunnel: nginx, haproxy, ssh or localtunnel.

mod real;
