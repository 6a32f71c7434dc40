dnsconf:
    - name: ""
      ipv4:
        enable: true
        gettype: url
        url: https://myip.ipip.net, https://ddns.oray.com/checkip, https://ip.3322.net
        netinterface: eth0
        cmd: ""
        domains:
            - www:example.cn.eu.org
            - home.example.org?proxied=true
      ipv6:
        enable: true
        gettype: netInterface
        url: https://speed.neu6.edu.cn/getIP.php
        netinterface: eth0
        cmd: ""
        ipv6reg: '@1'
        domains:
            - home.example.org
      dns:
        name: cloudflare
        id: ""
        secret: Cf-made-up-token-0004
        extparam: ""
      ttl: "600"
      httpinterface: ""
    - name: zweite
      ipv4:
        enable: true
        gettype: url
        url: https://myip.ipip.net
        domains:
            - home.example.com
      ipv6:
        enable: false
        gettype: url
        domains:
            - home.example.com
      dns:
        name: dnspod
        id: "123456"
        secret: made0up0dnspod
      ttl: ""
    - ipv4:
        enable: true
        gettype: url
        url: https://myip.ipip.net
        domains:
            - box.example.net
      ipv6:
        enable: false
      dns:
        name: callback
        id: https://dns.example.net/set?name=#{domain}&type=#{recordType}&ip=#{ip}
        secret: '{"token": "made-up-callback", "ttl": #{ttl}}'
user:
    username: admin
    password: $2a$10$made0up0hash
webhook:
    webhookurl: https://hooks.example.org/ddns/made-up
    webhookrequestbody: '{"v4": "#{ipv4Addr}", "result": "#{ipv4Result}"}'
    webhookheaders: |-
        Authorization: Bearer made-up-header
notallowwanaccess: true
lang: en
