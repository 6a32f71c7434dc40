name: Report a fault
description: Dynflare does something wrong, or a message does not help.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >
        **Issues are public.** Dynflare masks the secrets that it knows, but nothing else. Read the output before you paste it, and
        replace what you want to keep private, each value always with the same placeholder. Do not paste configuration files.
        [Report vulnerabilities privately](https://github.com/dynflare/dynflare/security/advisories/new).

  - type: textarea
    id: fault
    attributes:
      label: What happened, and what did you expect?
      description: Include the command and its messages, or the lines of the log. These can show names, addresses and paths.
    validations:
      required: true

  - type: input
    id: version
    attributes:
      label: Version and system
      description: The output of `dynflare --version`, which only shows the version; your system; and how Dynflare is started.
    validations:
      required: true

  - type: textarea
    id: doctor
    attributes:
      label: Output of doctor
      description: >
        Run `dynflare doctor -v`, with `sudo` for the service. It changes nothing. **It shows your public IP addresses, domain names,
        zones and providers,** the names of accounts and network interfaces, and paths, which can contain your user name. Problems
        can also show local addresses and the replies of providers.
      render: text

  - type: textarea
    id: status
    attributes:
      label: Output of status
      description: >
        Run `dynflare status` in the same way. **It shows your domain names with their IP addresses,** when they changed, their
        problems, and paths.
      render: text

  - type: textarea
    id: debug
    attributes:
      label: Output of --debug
      description: >
        If a request fails, repeat the command with `--debug`. It shows the requests and the provider's replies, with secrets hidden. **It
        shows your hostnames, IP addresses and the words of error messages,** so read it before you paste it.
      render: text
