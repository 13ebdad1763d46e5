using System.Reflection;
using System.Security.Cryptography;
using System.Xml.Linq;

namespace Waverless.Released;

/// <summary>Files of the repository and of its released commits.</summary>
internal static class Repository
{
    public static string Root { get; } =
        Path.GetFullPath(
            typeof(Repository)
                .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
                .Single(attribute => attribute.Key == "RepositoryRoot")
                .Value!
        );

    public static string Tool { get; } = Path.Combine(Root, "tests", "Waverless.Released");

    public static string ShortCheck { get; } =
        Path.Combine(Root, "tests", "Waverless.Releases.Tests");

    /// <summary>Replaces the contents of a folder with the files of a release.</summary>
    public static async Task ExtractAsync(Release release, string folder)
    {
        Clear(folder);
        var archive = Path.Combine(folder, "commit.tar");
        await Command.RunAsync(Root, "git", "archive", "-o", archive, release.Commit);
        await Command.RunAsync(folder, "tar", "-xf", archive);
        File.Delete(archive);
    }

    public static void Clear(string folder)
    {
        Directory.CreateDirectory(folder).Delete(recursive: true);
        Directory.CreateDirectory(folder);
    }

    public static IEnumerable<string> Files(string root, string pattern, params string[] folders) =>
        folders
            .SelectMany(folder =>
                Directory.GetFiles(Path.Combine(root, folder), pattern, SearchOption.AllDirectories)
            )
            .Order(StringComparer.Ordinal);

    public static string Hash(IEnumerable<byte[]> contents) =>
        Convert.ToHexStringLower(SHA256.HashData([.. contents.SelectMany(SHA256.HashData)]))[..12];

    public static Task BuildAsync(
        string solution,
        IEnumerable<string> projects,
        params string[] properties
    )
    {
        var folder = Path.GetDirectoryName(solution)!;
        new XElement(
            "Solution",
            from project in projects
            select new XElement(
                "Project",
                new XAttribute("Path", Path.GetRelativePath(folder, project))
            )
        ).Save(solution);
        return RunSdkAsync(
            folder,
            ["build", solution, "-v:q", "-clp:ErrorsOnly;NoSummary", .. properties]
        );
    }

    /// <summary>Runs a command of the SDK, with only the processor time that tests leave.</summary>
    public static Task RunSdkAsync(string folder, string[] arguments) =>
        Command.RunAsync(
            folder,
            ["nice", "-n", "19", "env", "DOTNET_GCgen0size=4000000", "dotnet", .. arguments]
        );
}
