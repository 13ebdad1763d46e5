blank_issues_enabled: true
contact_links:
  - name: Vulnerability
    about: Do not open an issue. Use "Report a vulnerability" in this repository's Security tab, as this page describes.
    url: https://docs.github.com/en/code-security/security-advisories/guidance-on-reporting-and-writing-information-about-vulnerabilities/privately-reporting-a-security-vulnerability
