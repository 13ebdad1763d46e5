# The upgrade steps of CHANGELOG.md, and nothing else. .ci/manual applies them to each released file.
s/^ *\w+\.UseDefaults\("1\.3"\);\n//mg;
s/(\w+) =>\s*\1\.UseDefaults\("1\.3"\)(?=\s*[,)])/_ => { }/g;
s/\s*\.UseDefaults\("1\.3"\)//g;
