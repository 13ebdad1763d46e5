using System.Reflection;
using System.Security.Cryptography;
using System.Text;

namespace Waverless.Dashboard.Serving;

/// <summary>The committed assets were built from the current source, and are small.</summary>
public sealed class AssetTests
{
    private const int FirstPaintBytesMax = 200 * 1024;

    private static readonly string Folder = Path.Combine(
        typeof(AssetTests)
            .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(attribute => attribute.Key == "RepositoryRoot")
            .Value!,
        "src/Waverless.AspNetCore/Dashboard"
    );

    [Fact]
    public void The_assets_were_built_from_the_source() =>
        Assert.Equal(
            File.ReadAllText(Path.Combine(Folder, "assets/hashes.txt")),
            $"source {HashOf("web", IsSource)}\nassets {HashOf("assets", IsAsset)}\n"
        );

    [Fact]
    public void The_total_asset_size_is_within_the_first_paint_budget() =>
        Assert.InRange(Files("assets", IsAsset).Sum(SizeOf), 10_000, FirstPaintBytesMax);

    [Fact]
    public void The_notices_name_every_package_that_is_bundled()
    {
        var notices = File.ReadAllText(Path.Combine(Folder, "THIRD-PARTY-NOTICES.txt"));
        string[] bundled = ["preact", "@preact/signals", "@preact/signals-core", "uplot"];
        Assert.All(bundled, name => Assert.Contains($"\n{name} ", notices, Ordinal));
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static bool IsSource(string name) =>
        !name.StartsWith("node_modules/", Ordinal) && !name.StartsWith("dist/", Ordinal);

    private static bool IsAsset(string name) => name.EndsWith(".gz", Ordinal);

    /// <summary>Calculates the same hash as <c>web/build/pack.mjs</c>.</summary>
    private static string HashOf(string folder, Func<string, bool> counts)
    {
        var lines = Files(folder, counts)
            .Select(name => $"{name} {Hex(File.ReadAllBytes(PathOf(folder, name)))}\n");
        return Hex(Encoding.UTF8.GetBytes(string.Concat(lines)));
    }

    private static IEnumerable<string> Files(string folder, Func<string, bool> counts) =>
        Directory
            .EnumerateFiles(Path.Combine(Folder, folder), "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(Path.Combine(Folder, folder), path))
            .Select(name => name.Replace('\\', '/'))
            .Where(counts)
            .Order(StringComparer.Ordinal);

    private static long SizeOf(string name) => new FileInfo(PathOf("assets", name)).Length;

    private static string PathOf(string folder, string name) => Path.Combine(Folder, folder, name);

    private static string Hex(byte[] data) => Convert.ToHexStringLower(SHA256.HashData(data));
}
