namespace Waverless.Apps.Packaging;

/// <summary>The file names of scripts, for code that cannot reference the script packages.</summary>
internal static class ScriptFiles
{
    public const string JavaScript = "app.js";
    public const string CSharp = "app.cs";
    public const string Library = "script.dll";

    /// <summary>The template from which the manifest was generated.</summary>
    public const string Template = "app.template.yaml";

    /// <summary>The main file only if there is no other, because app.js can be compiled from it.</summary>
    public const string TypeScript = "app.ts";

    /// <summary>Returns a script's main file. Null if the files are not a script.</summary>
    public static string? EntryOf(Func<string, bool> exists) =>
        PackageContent.ArtifactPaths.Any(exists)
            ? null
            : new[] { JavaScript, CSharp, Library, TypeScript }.FirstOrDefault(exists);

    /// <summary>Reads a script's folder, without the files that only local tools need.</summary>
    /// <exception cref="PackageException">The folder cannot be read, or contains a link.</exception>
    public static IReadOnlyDictionary<string, ReadOnlyMemory<byte>> ReadFolder(
        string app,
        string folder,
        PackageLimits limits
    )
    {
        var content = new PackageContent(app, limits)
        {
            Excludes = static path =>
                path is "bin" or "obj" or "node_modules" or "waverless.d.ts" or "Grants.g.cs",
        };
        FolderReader.Read(folder, content);
        return content.LinkPaths.FirstOrDefault() is { } link
            ? throw content.CreateError(
                PackageProblem.NotRegularFile,
                link,
                "The entry is a link; expected a copy of the target."
            )
            : content.Files;
    }

    /// <summary>Returns the fix for a node that lacks the language of a main file.</summary>
    public static string DescribeSetup(string entry)
    {
        var language = entry is JavaScript or TypeScript ? "JavaScript" : "CSharp";
        return $"To run '{entry}' as a script, add the package Waverless.Scripts.{language} to the host of "
            + $"every node, and call AddScripts(scripts => scripts.Add{language}()).";
    }
}
