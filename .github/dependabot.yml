# Weekly pull requests with new versions. A version must be a week old, because harmful ones are usually withdrawn by then.
version: 2
updates:
  - package-ecosystem: cargo
    directories: ["/", "/fuzz"]
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      crates:
        update-types: [minor, patch]
        # Cargo.toml says why its updates need a decision of their own.
        exclude-patterns: [lettre]
      # These often need changes to the code, and must not hold up the others.
      major-crates:
        update-types: [major]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ["*"]
