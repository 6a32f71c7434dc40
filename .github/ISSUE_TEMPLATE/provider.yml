name: It works (or not) at my provider
description: The tests use no real accounts, so a report of success helps, too.
body:
  - type: input
    id: provider
    attributes:
      label: Provider
      description: Its ID in `dynflare providers`, or its name.
    validations:
      required: true

  - type: dropdown
    id: result
    attributes:
      label: Does Dynflare update your records there?
      options:
        - It works
        - It works with problems
        - It does not work
    validations:
      required: true

  - type: textarea
    id: report
    attributes:
      label: Report of the write test
      description: >
        Run `dynflare doctor --write`, with `sudo` for the service. After a question, it creates, changes and deletes the name
        `dynflare-write-test` in your zone. **Paste only the last lines,** which begin with "dynflare" and the version. They show
        each provider and the result of each step, but no names, addresses or secrets. The lines before them show your zone.
      render: text
    validations:
      required: true

  - type: textarea
    id: details
    attributes:
      label: Messages
      description: >
        If a step has failed, paste its error. If the report says "not tested", paste the output of `dynflare update`. **Both can show
        your domain names, IP addresses and the provider's replies, and issues are public.** Dynflare masks the secrets that it knows.
        Replace whatever else you want to keep private.
      render: text

  - type: textarea
    id: debug
    attributes:
      label: Output of --debug
      description: >
        If something does not work, repeat that command with `--debug`. It shows the requests and the provider's replies, with secrets hidden. **It
        shows your hostnames, IP addresses and the words of error messages,** so read it before you paste it.
      render: text
