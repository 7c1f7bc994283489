# Keeps the actions in the workflows current, with one pull request for all of them.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    # The deploy workflow gives these actions the deploy role, so a release is a week old before it is proposed.
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ["*"]
