namespace Waverless.Packages;

/// <summary>Creates projects from the templates for `dotnet new`, which the feed has installed.</summary>
public sealed class Templates(Feed feed)
{
    private readonly string _folder = Path.Combine(feed.Folder, "new");

    internal Commands Commands { get; } = feed.Commands;

    /// <summary>Creates a project and returns its folder.</summary>
    internal async Task<string> CreateAsync(string template, string name, params string[] options)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The commands need Linux.");
        Directory.CreateDirectory(_folder);
        await Commands.RunAsync(_folder, ["dotnet", "new", template, "-o", name, .. options]);
        return Path.Combine(_folder, name);
    }
}
