namespace Waverless.Shared;

/// <summary>A list of released names, in the folder Contracts of a test project.</summary>
internal static class ReleasedList
{
    /// <summary>
    /// Fails if a released name no longer exists. With WAVERLESS_RECORD_RELEASE=1, adds the new names.
    /// </summary>
    public static void Verify(string file, IEnumerable<string> names)
    {
        var project = typeof(ReleasedList).Assembly.GetName().Name!;
        var path = Path.Combine(
            AppContext.BaseDirectory,
            "../../../../tests",
            project,
            "Contracts",
            file
        );
        var released = File.ReadAllLines(path);
        Assert.NotEmpty(released);
        Assert.Empty(released.Except(names));
        if (Environment.GetEnvironmentVariable("WAVERLESS_RECORD_RELEASE") == "1")
        {
            File.AppendAllLines(path, names.Except(released));
        }
    }
}
