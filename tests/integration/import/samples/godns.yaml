# several providers, secrets in files
providers:
  Cloudflare:
    login_token_file: /run/secrets/cloudflare
  DNSPod:
    login_token: 123456,made0up
domains:
  - domain_name: example.org
    sub_domains:
      - home
    provider: Cloudflare
  - domain_name: example.net
    sub_domains: [www, nas]
    provider: DNSPod
ip_type: IPv6
ip_interface: eth0
interval: 5
debug_info: true
notify:
  mail:
    enabled: true
    smtp_server: smtp.example.org
    smtp_username: ddns@example.org
    smtp_password: made-up-mail
    smtp_port: 465
    send_to: admin@example.org
