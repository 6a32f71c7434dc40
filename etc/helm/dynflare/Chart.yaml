apiVersion: v2
name: dynflare
description: Dynamic DNS client that checks your IP address with several services
type: application
version: 0.17.0
appVersion: "0.17.0"
home: https://github.com/dynflare/dynflare
