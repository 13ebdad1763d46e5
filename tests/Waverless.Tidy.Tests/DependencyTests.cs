using System.Text.Json;
using System.Xml.Linq;

namespace Waverless.Tidy;

public sealed class DependencyTests
{
    /// <summary>
    /// Allowed references between projects, as described in docs/internals/packages.md.
    /// </summary>
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Waverless.Core"] = [],
        ["Waverless.Cluster"] = ["Waverless.Core"],
        ["Waverless.Storage"] = ["Waverless.Core"],
        ["Waverless.Storage.Azure"] = ["Waverless.Hosting"],
        ["Waverless.Storage.Postgres"] = ["Waverless.Hosting"],
        ["Waverless.Storage.S3"] = ["Waverless.Hosting"],
        ["Waverless.EntityFrameworkCore"] = ["Waverless.Hosting"],
        ["Waverless.EntityFrameworkCore.Postgres"] =
        [
            "Waverless.EntityFrameworkCore",
            "Waverless.Storage.Postgres",
        ],
        ["Waverless.RabbitMQ"] = ["Waverless.Hosting"],
        ["Waverless.Mcp"] = ["Waverless.AspNetCore"],
        ["Waverless.Transport"] = ["Waverless.Core"],
        ["Waverless.Wasm"] = ["Waverless.Core"],
        ["Waverless.Processes"] = ["Waverless.Core"],
        ["Waverless.CodeFixes"] = [],
        ["Waverless.Generators"] = [],
        // The package contains the generator and the code fixes, but the code references neither.
        ["Waverless.Hosting"] =
        [
            "Waverless.Cluster",
            "Waverless.CodeFixes",
            "Waverless.Core",
            "Waverless.Generators",
            "Waverless.Processes",
            "Waverless.Storage",
            "Waverless.Transport",
            "Waverless.Wasm",
        ],
        ["Waverless.Scripts"] = ["Waverless.Hosting"],
        ["Waverless.Scripts.Compiler"] = [],
        // The assembly embeds the compiler and the guest library, which run only in sandboxes.
        ["Waverless.Scripts.CSharp"] =
        [
            "Waverless.Scripts",
            "Waverless.Scripts.Compiler",
            "Waverless.Scripts.Guest",
        ],
        ["Waverless.Scripts.Guest"] = [],
        ["Waverless.Scripts.JavaScript"] = ["Waverless.Scripts"],
        ["Waverless.Telemetry"] = ["Waverless.Hosting"],
        ["Waverless.Templates"] = [],
        ["Waverless.Testing"] = ["Waverless.Hosting"],
        ["Waverless.Testing.Contracts"] = ["Waverless.Cluster"],
        ["Waverless.AspNetCore"] = ["Waverless.Hosting", "Waverless.Telemetry"],
        ["Waverless.Experiments"] =
        [
            "Waverless.AspNetCore",
            "Waverless.Functions",
            "Waverless.Generators",
        ],
        ["Waverless.Cli"] =
        [
            "Waverless.AspNetCore",
            "Waverless.Experiments",
            "Waverless.Storage.Postgres",
        ],
    };

    /// <summary>Packages with native code, and the only project that may reference each.</summary>
    private static readonly Dictionary<string, string> OnlyIn = new()
    {
        ["Wasmtime"] = "Waverless.Wasm",
        ["RocksDB"] = "Waverless.Storage",
        ["Npgsql"] = "Waverless.Storage.Postgres",
        ["Npgsql.EntityFrameworkCore.PostgreSQL"] = "Waverless.EntityFrameworkCore.Postgres",
        ["AWSSDK.S3"] = "Waverless.Storage.S3",
        ["Azure.Storage.Blobs"] = "Waverless.Storage.Azure",
        ["Cronos"] = "Waverless.Core",
        ["TimeZoneConverter"] = "Waverless.Core",
        ["YamlDotNet"] = "Waverless.Core",
    };

    public static TheoryData<string> Projects => [.. Allowed.Keys];

    [Fact]
    public void Every_source_project_has_a_dependency_rule() =>
        Assert.Equal(
            Allowed.Keys.Order(),
            Directory
                .EnumerateDirectories(Path.Combine(Repository.Root, "src"))
                .Select(path => Path.GetFileName(path)!)
                .Order()
        );

    [Theory]
    [MemberData(nameof(Projects))]
    public void Projects_reference_only_their_allowed_projects(string project) =>
        Assert.Subset(
            Allowed[project].ToHashSet(),
            Includes(project, "ProjectReference")
                .Select(path => Path.GetFileNameWithoutExtension(path))
                .ToHashSet()
        );

    [Theory]
    [MemberData(nameof(Projects))]
    public void Restricted_packages_are_referenced_only_by_their_assigned_project(string project) =>
        Assert.Empty(
            from package in Includes(project, "PackageReference")
            where OnlyIn.TryGetValue(package, out var owner) && owner != project
            select package
        );

    [Fact]
    public void Core_has_no_framework_reference() =>
        Assert.Empty(Includes("Waverless.Core", "FrameworkReference"));

    [Theory]
    [InlineData("Wasmtime")]
    [InlineData("RocksDB")]
    public void The_build_of_a_host_expects_the_native_library_that_is_tested(string package)
    {
        using var file = JsonDocument.Parse(
            Repository.Text("src/Waverless.Hosting/packages.lock.json")
        );
        var packages = file.RootElement.GetProperty("dependencies").EnumerateObject().First().Value;
        var version = Version.Parse(
            packages.GetProperty(package).GetProperty("resolved").GetString()!
        );

        Assert.Matches(
            $"'{package}'\\)\\)\"\\s+Lowest=\"{version}\"\\s+Below=\"{version.Major}.{version.Minor + 1}\"",
            Repository.Text("src/Waverless.Hosting/Build/Waverless.Hosting.targets")
        );
    }

    private static IEnumerable<string> Includes(string project, string element) =>
        XDocument
            .Load(Path.Combine(Repository.Root, "src", project, project + ".csproj"))
            .Descendants(element)
            .Select(reference => reference.Attribute("Include")!.Value);
}
