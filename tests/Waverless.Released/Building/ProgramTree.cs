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
    public const string RecordedProgram = "RecordedProgram";

    // Raise this number after a change of the conversion or the selection.
    private const int CacheFormat = 4;

    // Two runs would change each other's link to the current form.
    private readonly FileStream _lock = File.Create(Path.Combine(cache, $"{release.Name}.lock"));

    // Each run has its own folder, so that a later run keeps the logs of a failure.
    private readonly string _logs = Path.Combine(
        cache,
        "logs",
        $"{DateTime.UtcNow:yyyyMMdd-HHmmss}-{release.Name}"
    );

    public Release Release => release;

    public string Root { get; } = Path.Combine(cache, release.Name, $"programs-{CacheFormat}");

    public IEnumerable<string> Projects => Repository.Files(Root, "*.csproj", "tests", "samples");

    private string Summary => Path.Combine(Root, "converted.json");

    public string Log(string name) =>
        Path.Combine(Directory.CreateDirectory(_logs).FullName, $"{name}.log");

    /// <summary>Packs the release and converts its programs, unless both are cached.</summary>
    public async Task PrepareAsync()
    {
        await feed.PackAsync(release);
        if (!File.Exists(Summary))
        {
            await Repository.ExtractAsync(release, Root);
            File.Copy(
                Path.Combine(Repository.Tool, "Building", "Programs.targets"),
                Path.Combine(Root, "Programs.targets")
            );
            var result = new Converted(
                Projects.ToDictionary(Name, project => Inventory.CountTests([project])),
                new Conversion(Root, release).Run()
            );
            await File.WriteAllTextAsync(Summary, JsonSerializer.Serialize(result));
        }

        CopyProgram(Repository.Tool, UpdatedHost);
        CopyProgram(Repository.ShortCheck, RecordedProgram);
    }

    /// <summary>Builds the original form of the projects that are not cached.</summary>
    public async Task BuildOriginalAsync(IEnumerable<string> projects)
    {
        var missing = projects.Where(project => !File.Exists(Marker(Name(project)))).ToList();
        if (missing.Count > 0)
        {
            // With an apps folder, the packages of 1.0.0 ignore the samples' own copy settings.
            await BuildAsync(
                Form.Original,
                missing,
                release.PackageVersion,
                $"-p:Selector={typeof(PublicCode).Assembly.Location}",
                "-p:WaverlessAppsFolder=none"
            );
            missing.ForEach(project => File.WriteAllText(Marker(Name(project)), ""));
        }
    }

    /// <summary>Describes what the selection has kept of built projects.</summary>
    public string Describe(List<string> projects)
    {
        var (before, leftOut) = JsonSerializer.Deserialize<Converted>(File.ReadAllText(Summary))!;
        var all = projects.Sum(project => before.GetValueOrDefault(Name(project)));
        var examples = Inventory.CountExamples(
            Root,
            Projects.Where(project => File.Exists(AssemblyOf(project, Form.Original)))
        );
        return $"built {examples.Taken} of {examples.All} examples, "
            + $"and {Inventory.CountTests(projects)} of {all} test methods in the selected projects"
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

    private string Marker(string name) => Path.Combine(Root, $"{name}.built");

    private void CopyProgram(string parent, string name)
    {
        var code = File.ReadAllText(Path.Combine(parent, name, "Program.cs"));
        var copy = Path.Combine(Root, "tests", name, "Program.cs");
        if (!File.Exists(copy) || File.ReadAllText(copy) != code)
        {
            File.Delete(Marker(name));
            File.WriteAllText(copy, code);
        }
    }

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

    private sealed record Converted(Dictionary<string, int> Tests, List<string> LeftOut);
}
