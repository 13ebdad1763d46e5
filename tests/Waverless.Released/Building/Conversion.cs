using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Waverless.Released.Building;

/// <summary>Turns the samples and tests of a released commit into programs that use packages.</summary>
internal sealed partial class Conversion(string root, Release release)
{
    private const string AssemblyPrefix = "Released.";

    private const string Sdk = "Waverless.Functions";

    // The versions that 1.2.0 required.
    private static readonly (string Packages, string Version)[] RaisedPins =
    [
        ("Google.Protobuf", "3.36.2"),
        ("Npgsql.EntityFrameworkCore.PostgreSQL", "10.0.3"),
        ("OpenTelemetry*", "1.21.0"),
    ];

    private readonly HashSet<string> _packages = [.. Feed.Libraries(root).Select(Name)];

    // The assemblies to which a library has made its internals visible.
    private readonly HashSet<string> _friends =
    [
        .. Feed.Libraries(root)
            .SelectMany(file =>
                Items(XElement.Load(file), "InternalsVisibleTo").Append($"{Name(file)}.Tests")
            ),
    ];

    /// <summary>Converts the files, and returns a line for each project that is left out.</summary>
    public List<string> Run()
    {
        var leftOut = new List<string>();
        foreach (var file in Repository.Files(root, "*.csproj", "tests"))
        {
            if (ReasonToLeaveOut(Name(file), XElement.Load(file)) is { } reason)
            {
                leftOut.Add($"{Name(file)} {reason}");
                File.Delete(file);
            }
        }

        foreach (var file in Repository.Files(root, "*.csproj", "tests", "samples"))
        {
            ConvertProject(file);
        }

        foreach (var file in Repository.Files(root, "*.cs", "tests", "samples"))
        {
            File.WriteAllText(
                file,
                ConvertCode(Path.GetRelativePath(root, file), File.ReadAllText(file))
            );
        }

        if (release.HasLowerPins)
        {
            RaisePins();
        }

        AddProgram(ProgramTree.UpdatedHost);

        // The assembly is committed, so it must not contain the path of its symbols.
        AddProgram(ProgramTree.RecordedProgram, new XElement("DebugType", "none"));
        return leftOut;
    }

    private static string Name(string project) => Path.GetFileNameWithoutExtension(project);

    private static IEnumerable<string> Items(XElement project, string type) =>
        project.Descendants(type).Attributes("Include").Select(include => include.Value);

    private static XElement Package(string name, string version = "$(WaverlessVersion)") =>
        new(
            "PackageReference",
            new XAttribute("Include", name),
            new XAttribute("VersionOverride", $"[{version}]")
        );

    private static bool IsTestProgram(XElement project) =>
        project.Descendants("OutputType").Any(type => type.Value == "Exe");

    private string ConvertCode(string file, string code)
    {
        // A quick run would skip most samples and some examples.
        if (
            file.Contains(".Samples.Tests/", StringComparison.Ordinal)
            || file.Contains("/Guides/", StringComparison.Ordinal)
        )
        {
            code = code.Replace("[FullRun", "[", StringComparison.Ordinal)
                .Replace("[DeepRun", "[", StringComparison.Ordinal);
        }

        // This class finds its project's folder by the name of the assembly.
        if (file == "tests/Shared/ReleasedList.cs")
        {
            code = code.Replace(
                ".Name!",
                $".Name![{AssemblyPrefix.Length}..]",
                StringComparison.Ordinal
            );
        }

        // The samples check their logs themselves, so the filter of StartupHook does not apply.
        if (file == "samples/Shared/LogCheck.cs")
        {
            code = code.Replace(
                "!expected.Contains(id)",
                $"!expected.Contains(id) && id != {StartupHook.CleanupInferred}",
                StringComparison.Ordinal
            );
        }

        // StartupHook reaches only hosts, and a process cannot mix level 1.0 with other levels.
        if (
            release.Settings.Length > 0
            && code.Contains(".AddWaverless(", StringComparison.Ordinal)
        )
        {
            const string Space = "global::Microsoft.Extensions.Configuration";
            code = code.Replace(
                "new ServiceCollection()",
                $"new ServiceCollection().AddSingleton<{Space}.IConfiguration>("
                    + $"{Space}.EnvironmentVariablesExtensions.AddEnvironmentVariables("
                    + $"new {Space}.ConfigurationBuilder()).Build())",
                StringComparison.Ordinal
            );
        }

        return RowWithRemoteAddress().Replace(code, "");
    }

    // If the tested check were broken, such a row would connect to another machine.
    [GeneratedRegex("""\[InlineData\("https?://(?!127\.|0\.)\d+\.\d+\.\d+\.\d+[^"]*"\)\]""")]
    private static partial Regex RowWithRemoteAddress();

    private string? ReasonToLeaveOut(string name, XElement project)
    {
        var references = project
            .Descendants("ProjectReference")
            .Where(item => item.Attribute("OutputItemType") is null)
            .Attributes("Include")
            .Select(include => include.Value)
            .ToList();
        var tool = references.Find(path =>
            path.Contains("/src/", StringComparison.Ordinal) && !_packages.Contains(Name(path))
        );
        var names = references.ConvertAll(Name);
        return name switch
        {
            "Waverless.Samples.Tests" => null,
            "Waverless.Tidy.Tests" or "Waverless.Assemblies.Tests" => "checks the repository",
            "Waverless.Released" or "Waverless.Releases.Tests" => "checks earlier releases",
            _ when tool is not null => $"references {Name(tool)}, which is not a library",
            _ when Items(project, "PackageReference").Contains("Microsoft.Playwright") =>
                "needs a browser",
            _ when IsTestProgram(project) && names is not [Sdk] => "is a node for fault injection",
            _ when names.Contains("Waverless.SampleProcesses") =>
                "needs a node for fault injection",
            _ => null,
        };
    }

    private void ConvertProject(string file)
    {
        var folder = Path.GetDirectoryName(file)!;
        var project = XElement.Load(file);
        var isTest = Path.GetDirectoryName(folder) == Path.Combine(root, "tests");

        // The function process of the tests uses the SDK's internals, so it keeps the released SDK.
        var isPinned = isTest && IsTestProgram(project);
        var packages = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var item in project.Descendants("ProjectReference").ToList())
        {
            var path = item.Attribute("Include")!.Value;
            var name = Name(path) == "Waverless.Generators" ? "Waverless.Hosting" : Name(path);
            if (_packages.Contains(name))
            {
                packages.Add(name);
                item.Remove();
            }
            else if (name != "*" && !File.Exists(Path.Combine(folder, path)))
            {
                item.Remove();
            }
        }

        project.Add(
            new XElement(
                "ItemGroup",
                packages.Select(name =>
                    isPinned ? Package(name, release.PackageVersion) : Package(name)
                )
            )
        );
        if (isTest && !isPinned && _friends.Contains(Name(file)))
        {
            // With another name, the assembly loses its access. Removing members leaves unused fields.
            project.Add(
                new XElement(
                    "PropertyGroup",
                    new XElement("AssemblyName", AssemblyPrefix + Name(file)),
                    new XElement("UsesInternals", true),
                    new XElement("TreatWarningsAsErrors", false)
                )
            );
        }

        project.Save(file);
        File.Delete(Path.Combine(folder, "packages.lock.json"));
    }

    // The changelog requires this step of an application. The original form keeps its versions.
    private void RaisePins()
    {
        var file = Path.Combine(root, "Directory.Packages.props");
        var pins = XElement.Load(file);
        pins.Add(
            new XElement(
                "ItemGroup",
                new XAttribute("Condition", $"'$(WaverlessVersion)' != '{release.PackageVersion}'"),
                RaisedPins.Select(pin => new XElement(
                    "PackageVersion",
                    new XAttribute("Update", pin.Packages),
                    new XAttribute("Version", pin.Version)
                ))
            )
        );
        pins.Save(file);
    }

    private void AddProgram(string name, params XElement[] properties)
    {
        var folder = Directory.CreateDirectory(Path.Combine(root, "tests", name));
        new XElement(
            "Project",
            new XAttribute("Sdk", "Microsoft.NET.Sdk.Web"),
            new XElement(
                "PropertyGroup",
                new XElement("DefineConstants", string.Join(';', release.Symbols)),
                properties
            ),
            new XElement(
                "ItemGroup",
                Package("Waverless.AspNetCore"),
                release.IsNumbered ? Package("Waverless.Storage.Postgres") : null
            )
        ).Save(Path.Combine(folder.FullName, $"{folder.Name}.csproj"));
    }
}
