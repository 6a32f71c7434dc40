#!/bin/bash
# Büro
ZONE=0123456789abcdef0123456789abcdef
RECORD=fedcba9876543210fedcba9876543210
NAME="home.example.org"
IP=$(curl -s "https://api.ipify.org")

response=$(curl -s -X PUT "https://api.cloudflare.com/client/v4/zones/$ZONE/dns_records/$RECORD" \
  -H "Authorization: Bearer $CF_TOKEN" \
  -H "Content-Type: application/json" \
  --data "{\"type\":\"A\",\"name\":\"$NAME\",\"content\":\"$IP\",\"ttl\":120,\"proxied\":false}")
echo "$response" | grep -q '"success":true' || curl -s "https://ntfy.example.org/alerts" -d "failed: $response"
