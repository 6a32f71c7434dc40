//! Sources that find out the public address by a request to this machine through a tunnel. The
//! public end of the tunnel is simulated or real (nginx, haproxy, ssh, localtunnel).

mod real;
mod simulated;
