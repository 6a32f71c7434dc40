echo url="https://www.duckdns.org/update?domains=exampledomain&token=made-up-00000000-0000&ip=" | curl -k -o ~/duckdns/duck.log -K -
