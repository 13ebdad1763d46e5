using Microsoft.Extensions.Configuration;
using Waverless.Apps;

namespace Waverless.Hosting.Packages;

/// <summary>Settings for the limits of packages, and symbolic links in stored packages.</summary>
public sealed class PackageSettingTests
{
    [Fact]
    public void Limits_are_read_from_the_configuration()
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(
                new Dictionary<string, string?>
                {
                    ["Packages:EntriesMax"] = "60000",
                    ["Packages:ArchiveBytesMax"] = "100",
                }
            )
            .Build();
        var options = new WaverlessOptions();

        options.Read(configuration);

        var expected = PackageLimits.Default with { EntriesMax = 60_000, ArchiveBytesMax = 100 };
        Assert.Equal(expected, options.Packages);
        Assert.True(new WaverlessOptionsValidator().Validate(null, options).Succeeded);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(65_535)]
    public void An_entry_limit_outside_the_zip_range_is_rejected(int entries)
    {
        var options = new WaverlessOptions { Packages = new() { EntriesMax = entries } };
        var result = new WaverlessOptionsValidator().Validate(null, options);
        Assert.Contains("Packages:EntriesMax", result.FailureMessage, StringComparison.Ordinal);
    }

    [Fact]
    public void Links_survive_packing_and_unpacking()
    {
        var manifest = ManifestReader.Parse("fns: {f: }", "app.yaml", "shop")[0];
        var package = AppPackage.Create(
            manifest,
            [
                new("app.yaml", "fns: {f: }"u8.ToArray()),
                new("node_modules/.pnpm/ms/index.js", new byte[1]),
            ],
            [new("node_modules/ms", ".pnpm/ms")]
        );

        var back = PackageZip.Unpack(PackageZip.Pack(package), "shop");

        Assert.Equal(package.Links.AsEnumerable(), back.Links.AsEnumerable());
        Assert.Equal(package.ContentHash, back.ContentHash);
    }
}
