name: Bug report
description: Something does not work as the manual says.
labels: [bug]
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened
      description: What did you run, what did you expect, and what did you get?
    validations:
      required: true
  - type: textarea
    id: selftest
    attributes:
      label: Self-test
      description: >-
        Paste the output of `cluster-os selftest` as root on a server, or of `npx cluster-os selftest` for a lab. It takes about two
        minutes, and has no secrets or user names. If it cannot run, paste its error and the output of `cluster-os version`.
      render: text
    validations:
      required: true
  - type: textarea
    id: hardware
    attributes:
      label: Hardware and installation
      description: How many PCs, which models and what network? Did you install from the USB stick, from packages, or start a lab?
  - type: markdown
    attributes:
      value: >-
        `cluster-os support-bundle` collects logs and settings. It includes addresses and the names of users, so look through it
        before you attach it.
