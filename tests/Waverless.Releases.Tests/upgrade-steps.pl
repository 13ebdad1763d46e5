# The upgrade steps of CHANGELOG.md, and nothing else. .ci/manual applies them to each released file.
s/^ *\w+\.UseDefaults\("1\.3"\);\n//mg;
s/(\w+) =>\s*\1\.UseDefaults\("1\.3"\)(?=\s*[,)])/_ => { }/g;
s/\s*\.UseDefaults\("1\.3"\)//g;

# These two tests ran without a level. A simple parameter comes from the query, and an import pauses its app.
s/"\/text\/upper", new StringContent\("tea"\)/"\/text\/upper?text=tea", null/;
s/(    public async Task An_export_is_checked_against_the_code)/    [ExpectsLog(LogId.ImportPaused)]\n$1/;
