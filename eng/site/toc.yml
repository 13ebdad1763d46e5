- name: Manual
  href: ../../docs/
- name: API
  href: ../../artifacts/site-input/api/
- name: Changelog
  href: ../../CHANGELOG.md
