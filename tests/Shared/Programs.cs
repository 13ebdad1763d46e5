namespace Waverless.Shared;

internal static class Programs
{
    /// <summary>Returns the path of a program. Skips the test if the program is not installed.</summary>
    public static string Require(string name)
    {
        Requires.Linux(name);
        var found = Environment
            .GetEnvironmentVariable("PATH")!
            .Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, name))
            .FirstOrDefault(File.Exists);
        Assert.SkipWhen(
            found is null,
            $"'{name}' is not on the PATH. .ci/install shows how to get it."
        );
        return found;
    }
}
