// Records the public API of a release, against which `dotnet pack` validates later versions.
// Usage, in the root of the repository after a Release build: dotnet run eng/record-release.cs artifacts/bin
#:package Mono.Cecil@0.11.6
#:property ManagePackageVersionsCentrally=false
#:property RestorePackagesWithLockFile=false
#:property PublishAot=false

using System.IO.Compression;
using Mono.Cecil;

if (args is not [var output])
{
    Console.Error.WriteLine("Usage: dotnet run eng/record-release.cs artifacts/bin");
    return 2;
}

string[] projects = [.. Directory.GetDirectories("src"), .. Directory.GetDirectories("sdk/dotnet")];
foreach (var project in projects.Where(project => File.Exists($"{project}/PublicAPI.Shipped.txt")))
{
    var name = Path.GetFileName(project);
    WriteBaseline(name, $"{output}/{name}/release");
    MarkShipped($"{project}/PublicAPI.Shipped.txt", $"{project}/PublicAPI.Unshipped.txt");
}

return 0;

static void MarkShipped(string shipped, string unshipped)
{
    var lines = File.ReadAllLines(shipped).Union(File.ReadAllLines(unshipped));
    File.WriteAllLines(shipped, lines.Order(StringComparer.Ordinal));
    File.WriteAllLines(unshipped, ["#nullable enable"]);
}

// Writes a package with only the public signatures, which is small enough to commit.
static void WriteBaseline(string name, string folder)
{
    using var resolver = new DefaultAssemblyResolver();
    resolver.AddSearchDirectory(folder);
    using var module = ModuleDefinition.ReadModule(
        $"{folder}/{name}.dll",
        new ReaderParameters { AssemblyResolver = resolver }
    );
    module.Resources.Clear();
    Keep(module.Types, type => type.IsPublic || type.Name == "<Module>");
    foreach (var type in module.Types)
    {
        Strip(type);
    }

    using var assembly = new MemoryStream();
    module.Write(assembly);
    using var zip = new ZipArchive(
        File.Create($"eng/released/Baseline.{name}.nupkg"),
        ZipArchiveMode.Create
    );
    using (var entry = zip.CreateEntry($"lib/net10.0/{name}.dll").Open())
    {
        assembly.WriteTo(entry);
    }

    var version = module.Assembly.Name.Version.ToString(3);
    using var nuspec = new StreamWriter(zip.CreateEntry($"Baseline.{name}.nuspec").Open());
    nuspec.Write(
        $"<package><metadata><id>Baseline.{name}</id><version>{version}</version></metadata></package>"
    );
    Console.WriteLine($"{name} {version}");
}

static void Strip(TypeDefinition type)
{
    Keep(
        type.Interfaces,
        one => one.InterfaceType.GetElementType() is not TypeDefinition { IsNotPublic: true }
    );
    Keep(type.Fields, field => field.IsPublic || field.IsFamily || field.IsFamilyOrAssembly);
    Keep(type.Events, one => IsVisible(one.AddMethod));
    Keep(
        type.Properties,
        property => IsVisible(property.GetMethod) || IsVisible(property.SetMethod)
    );
    foreach (var property in type.Properties)
    {
        property.GetMethod = IsVisible(property.GetMethod) ? property.GetMethod : null;
        property.SetMethod = IsVisible(property.SetMethod) ? property.SetMethod : null;
    }

    Keep(type.Methods, IsVisible);
    foreach (var method in type.Methods.Where(method => method.HasBody))
    {
        method.Body = new(method);
        Keep(method.CustomAttributes, one => !one.AttributeType.Name.Contains("StateMachine"));
    }

    Keep(
        type.NestedTypes,
        one => one.IsNestedPublic || one.IsNestedFamily || one.IsNestedFamilyOrAssembly
    );
    foreach (var nested in type.NestedTypes)
    {
        Strip(nested);
    }
}

static bool IsVisible(MethodDefinition? method) =>
    method is { IsPublic: true } or { IsFamily: true } or { IsFamilyOrAssembly: true };

static void Keep<T>(ICollection<T> items, Func<T, bool> isKept) =>
    items.Where(item => !isKept(item)).ToList().ForEach(item => items.Remove(item));
