using Waverless.Scripts.JavaScript.Engine;

namespace Waverless.Scripts.JavaScript;

internal static class JavaScriptEngine
{
    /// <summary>Skips the test if the build has no engine. In a full run, the test fails instead.</summary>
    public static void Require()
    {
        Assert.SkipUnless(
            EmbeddedFiles.HasEngine || FullRun.IsSelected,
            EmbeddedFiles.EngineMissing
        );
        Assert.True(EmbeddedFiles.HasEngine, EmbeddedFiles.EngineMissing);
    }
}
