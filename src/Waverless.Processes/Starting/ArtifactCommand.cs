using Waverless.Apps;

namespace Waverless.Processes.Starting;

/// <summary>Command that starts an app's artifact.</summary>
/// <param name="Program">
/// Program name to find in <c>PATH</c>, or the path of the artifact itself.
/// </param>
/// <param name="Arguments">Arguments of the program.</param>
internal sealed record ArtifactCommand(string Program, IReadOnlyList<string> Arguments)
{
    /// <summary>Returns the command for a package. Null if the artifact is not a program.</summary>
    public static ArtifactCommand? Of(AppPackage package)
    {
        var path = package.ArtifactPath;
        return package.Artifact switch
        {
            // Disables the JVM's performance counters, because they are in a mapped file that no
            // longer exists when a checkpoint is restored.
            ArtifactKind.Jar => new("java", ["-XX:-UsePerfData", "-jar", path!]),
            ArtifactKind.Node => new("node", [path!]),
            ArtifactKind.Python => new("python3", [path!]),
            ArtifactKind.DotNet => new("dotnet", [path!]),
            ArtifactKind.Executable => new($"./{path}", []),
            _ => null,
        };
    }

    /// <summary>Returns the full path of the program. Null if it is not installed.</summary>
    /// <param name="folder">Folder of the app.</param>
    /// <param name="searched">Folders to search, in the format of <c>PATH</c>.</param>
    public string? Find(string folder, string? searched)
    {
        if (Program.StartsWith("./", StringComparison.Ordinal))
        {
            return Path.Combine(folder, Program[2..]);
        }

        return (searched ?? "")
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Where(Path.IsPathFullyQualified)
            .Select(place => Path.Combine(place, Program))
            .FirstOrDefault(File.Exists);
    }
}
