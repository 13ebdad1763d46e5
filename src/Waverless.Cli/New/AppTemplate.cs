using System.Reflection;
using System.Text;

namespace Waverless.Cli.New;

/// <summary>
/// A template for a new app in one language, including the SDK files that it needs.
/// </summary>
/// <param name="Language">Name of the language on the command line.</param>
/// <param name="Programs">
/// Programs that build and run the app. They must be in the PATH. An item can list alternatives,
/// separated by <c>|</c>.
/// </param>
/// <param name="Build">Commands that build the app. <c>NAME</c> stands for its folder.</param>
/// <param name="Deployed">Folder to deploy after the build.</param>
internal sealed record AppTemplate(
    string Language,
    string[] Programs,
    string[] Build,
    string Deployed = AppTemplate.Name
)
{
    public const string Name = "NAME";
    private const string Root = "new/";
    private const string VersionMark = "WAVERLESS_VERSION";

    /// <summary>All templates. Their files are embedded resources of this assembly.</summary>
    public static IReadOnlyList<AppTemplate> All { get; } =
    [
        new("csharp", ["dotnet"], ["dotnet publish NAME -o out/NAME"], "out/NAME"),
        new("python", ["python3"], []),
        new("node", ["node"], []),
        new("java", ["java", "javac"], ["NAME/build.sh"]),
        new("c", [AnyVersion("clang"), AnyVersion("wasm-ld")], ["NAME/build.sh"]),
        new("rust", ["cargo"], ["NAME/build.sh"]),
        new("go", ["go"], ["NAME/build.sh"]),
        new("assemblyscript", ["npx"], ["NAME/build.sh"]),
        new("javascript", ["npx"], ["NAME/build.sh"]),
    ];

    /// <summary>
    /// Returns the possible names of an LLVM program. Debian appends the version to the name.
    /// </summary>
    private static string AnyVersion(string program) =>
        string.Join('|', Enumerable.Range(14, 10).Select(v => $"{program}-{v}").Prepend(program));

    private static readonly Assembly Resources = typeof(AppTemplate).Assembly;

    /// <summary>Writes the files of the template and creates the necessary folders.</summary>
    /// <param name="folder">Folder of the new app. It is created if it does not exist.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>Paths of the files, relative to the folder.</returns>
    public async Task<IReadOnlyList<string>> WriteAsync(string folder, CancellationToken ct)
    {
        var written = new List<string>();
        var begin = $"{Root}{Language}/";
        foreach (var resource in Resources.GetManifestResourceNames().Order(StringComparer.Ordinal))
        {
            // Resource names contain backslashes if the tool was built on Windows.
            var name = resource.Replace('\\', '/');
            if (name.StartsWith(begin, StringComparison.Ordinal))
            {
                await WriteAsync(resource, Path.Combine(folder, name[begin.Length..]), ct);
                written.Add(name[begin.Length..]);
            }
        }

        return written;
    }

    private static async Task WriteAsync(string resource, string path, CancellationToken ct)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await using var content = Resources.GetManifestResourceStream(resource)!;
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
        };
        if (!OperatingSystem.IsWindows() && path.EndsWith(".sh", StringComparison.Ordinal))
        {
            options.UnixCreateMode = (UnixFileMode)Convert.ToInt32("755", 8);
        }

        await using var file = new FileStream(path, options);
        if (!path.EndsWith(".csproj", StringComparison.Ordinal))
        {
            await content.CopyToAsync(file, ct);
            return;
        }

        using var text = new StreamReader(content);
        var project = await text.ReadToEndAsync(ct);
        var versioned = project.Replace(VersionMark, ToolVersion.Text, StringComparison.Ordinal);
        await file.WriteAsync(Encoding.UTF8.GetBytes(versioned), ct);
    }
}
