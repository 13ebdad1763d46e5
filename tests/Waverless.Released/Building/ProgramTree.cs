using System.IO.Enumeration;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Waverless.Released.Building;

/// <summary>The samples and tests of one release, and their builds in the cache.</summary>
internal sealed partial class ProgramTree(Release release, Feed feed, string cache) : IDisposable
{
    public const string UpdatedHost = "UpdatedHost";

    // Raise this number after a change of the conversion or the selection.
    private const int CacheFormat = 1;

    // Two runs would change each other's link to the current form.
    private readonly FileStream _lock = File.Create(Path.Combine(cache, $"{release.Name}.lock"));

    public Release Release => release;

    public string Root { get; } = Path.Combine(cache, release.Name, $"programs-{CacheFormat}");

    public IEnumerable<string> Projects => Repository.Files(Root, "*.csproj", "tests", "samples");

    /// <summary>Builds the original form unless it is cached, and describes the selection.</summary>
    public async Task<string> PrepareAsync()
    {
        await feed.PackAsync(release);
        var converted = Path.Combine(Root, "converted.json");
        if (!File.Exists(converted))
        {
            await Repository.ExtractAsync(release, Root);
            File.Copy(
                Path.Combine(Repository.Tool, "Building", "Programs.targets"),
                Path.Combine(Root, "Programs.targets")
            );
            var result = new Converted(
                Inventory.CountTests(Projects),
                new Conversion(Root, release).Run()
            );
            await File.WriteAllTextAsync(converted, JsonSerializer.Serialize(result));
        }

        var host = await File.ReadAllTextAsync(
            Path.Combine(Repository.Tool, UpdatedHost, "Program.cs")
        );
        var built = Path.Combine(Root, "built-host.txt");
        if (!File.Exists(built) || await File.ReadAllTextAsync(built) != host)
        {
            await File.WriteAllTextAsync(
                Path.Combine(Root, "tests", UpdatedHost, "Program.cs"),
                host
            );
            var projects = Projects.Where(project =>
                !File.Exists(built) || Name(project) == UpdatedHost
            );
            var selector = $"-p:Selector={typeof(PublicCode).Assembly.Location}";

            // With an apps folder, the packages of 1.0.0 ignore the samples' own copy settings.
            await BuildAsync(
                Form.Original,
                projects,
                release.PackageVersion,
                selector,
                "-p:WaverlessAppsFolder=none"
            );
            await File.WriteAllTextAsync(built, host);
        }

        var (all, leftOut) = JsonSerializer.Deserialize<Converted>(
            await File.ReadAllTextAsync(converted)
        )!;
        var tests = Inventory.CountTests(Projects);
        var examples = Inventory.CountExamples(Root, Projects);
        return $"took all {Repository.Files(Root, "*.csproj", "samples").Count()} sample projects, "
            + $"{examples.Taken} examples ({examples.All - examples.Taken} left out) "
            + $"and {tests} test methods ({all - tests} left out)"
            + string.Concat(leftOut.Select(line => $"\n    left out: {line}"));
    }

    /// <summary>Builds the source form and the binary form.</summary>
    public async Task BuildTodayAsync(IEnumerable<string> projects, string version)
    {
        await BuildAsync(Form.Source, projects, version);

        // The binary form has today's dependencies, and the original assemblies of the programs.
        Repository.Clear(Folder(Form.Binary));
        await Command.RunAsync(
            Root,
            "cp",
            "-al",
            Path.Combine(Folder(Form.Source), "bin"),
            Folder(Form.Binary)
        );
        Link(Path.Combine(Folder(Form.Binary), "obj"), Path.Combine(Folder(Form.Source), "obj"));
        var originals = Projects
            .Select(project => AssemblyOf(project, Form.Original))
            .SelectMany(file => new[] { file, Path.ChangeExtension(file, "pdb") })
            .ToDictionary(file => Path.GetFileName(file));
        foreach (var file in Repository.Files(Folder(Form.Binary), "*", "bin"))
        {
            if (originals.TryGetValue(Path.GetFileName(file), out var original))
            {
                File.Delete(file);
                File.Copy(original, file);
            }
        }
    }

    public static string Name(string project) => Path.GetFileNameWithoutExtension(project);

    /// <summary>Links the folder "artifacts" to a form, because tests contain paths in that folder.</summary>
    public void Activate(Form form)
    {
        Link(Path.Combine(Root, "artifacts"), Folder(form));
        Link(Path.Combine(Folder(form), "script-cache"), Path.Combine(cache, "script-cache"));
    }

    public string AssemblyOf(string project, Form form)
    {
        var name = XElement.Load(project).Descendants("AssemblyName").LastOrDefault()?.Value;
        return Path.Combine(
            Folder(form),
            "bin",
            Name(project),
            "debug",
            $"{name ?? Name(project)}.dll"
        );
    }

    /// <summary>Whether a project and its references compile to the same code with both versions.</summary>
    public bool HasSameCode(string project) =>
        File.Exists(AssemblyOf(project, Form.Source))
        && Code(AssemblyOf(project, Form.Original)) == Code(AssemblyOf(project, Form.Source))
        && XElement
            .Load(project)
            .Descendants("ProjectReference")
            .Attributes("Include")
            .SelectMany(paths => paths.Value.Split(';'))
            .Select(path => Path.GetFullPath(path, Path.GetDirectoryName(project)!))
            .SelectMany(pattern =>
                Projects.Where(file => FileSystemName.MatchesSimpleExpression(pattern, file))
            )
            .All(HasSameCode);

    public void Dispose() => _lock.Dispose();

    private static void Link(string link, string target)
    {
        File.Delete(link);
        Directory.CreateSymbolicLink(link, Directory.CreateDirectory(target).FullName);
    }

    // The method bodies and the metadata, without the module's id and the versions of its references.
    private static string Code(string assembly)
    {
        var bytes = File.ReadAllBytes(assembly);
        using var image = new PEReader([.. bytes]);
        var (headers, reader) = (image.PEHeaders, image.GetMetadataReader());
        var metadata = bytes.AsSpan(headers.MetadataStartOffset, headers.MetadataSize);
        metadata
            .Slice(reader.GetHeapMetadataOffset(HeapIndex.Guid), reader.GetHeapSize(HeapIndex.Guid))
            .Clear();
        var references =
            reader.AssemblyReferences.Count * reader.GetTableRowSize(TableIndex.AssemblyRef);
        metadata.Slice(reader.GetTableMetadataOffset(TableIndex.AssemblyRef), references).Clear();
        var code = bytes.AsSpan(
            headers.CorHeaderStartOffset..(headers.MetadataStartOffset + metadata.Length)
        );
        return VersionInAttribute().Replace(Encoding.Latin1.GetString(code), "");
    }

    [GeneratedRegex(@", Version=[\d.]+")]
    private static partial Regex VersionInAttribute();

    private string Folder(Form form) => Path.Combine(Root, $"artifacts-{form}".ToLowerInvariant());

    private Task BuildAsync(
        Form form,
        IEnumerable<string> projects,
        string version,
        params string[] properties
    )
    {
        Activate(form);
        return Repository.BuildAsync(
            Path.Combine(Root, "programs.slnx"),
            projects,
            [
                // The selection rewrites files that several projects share.
                "-m:1",
                $"-p:WaverlessVersion={version}",
                $"-p:CustomAfterMicrosoftCommonTargets={Path.Combine(Root, "Programs.targets")}",
                "-p:RestorePackagesWithLockFile=false",
                "-p:CreateHardLinksForCopyLocalIfPossible=true",
                "-p:SatelliteResourceLanguages=en",
                .. Feed.QuickBuild,
                .. feed.RestoreProperties,
                .. properties,
            ]
        );
    }

    private sealed record Converted(int Tests, List<string> LeftOut);
}
