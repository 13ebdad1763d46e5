using System.Text;

namespace Waverless.Apps;

/// <summary>Packages with the typical additional files and folders of common tools.</summary>
public sealed class FoundPackageTests : IDisposable
{
    private const string Manifest = "fns: {f: }";

    private readonly string _root = Directory.CreateTempSubdirectory("waverless-found-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void A_macOS_Finder_zip_is_read_without_its_top_folder_and_metadata_files()
    {
        var package = Read(
            new ZipBuilder()
                .Add("shop/", "", entry => entry.UnixMode = 0x41ED)
                .Add("shop/app.yaml", Manifest)
                .Add("__MACOSX/shop/._app.yaml", "attributes")
                .Add("shop/.DS_Store", "icons")
                .Add("shop/files/prices.txt", "tea 3")
        );
        Assert.Equal(["app.yaml", "files/prices.txt"], package.Files.Keys.Order());
    }

    [Theory]
    [InlineData("shop-main/app.yaml", "shop-main/files/a.txt")]
    [InlineData("./app.yaml", "./files/a.txt")]
    [InlineData("app.yaml", "files\\a.txt")]
    [InlineData("shop\\app.yaml", "shop\\files\\a.txt")]
    public void Zip_paths_are_normalized_relative_to_the_app_root(string manifest, string file)
    {
        var package = Read(new ZipBuilder().Add(manifest, Manifest).Add(file, "a"));
        Assert.Equal(["app.yaml", "files/a.txt"], package.Files.Keys.Order());
    }

    [Theory]
    [InlineData("./")]
    [InlineData("./shop/")]
    public void Directory_entries_of_a_zip_are_ignored(string top)
    {
        const ushort Folder = 0x41ED;
        var zip = new ZipBuilder()
            .Add("./", "", entry => entry.UnixMode = Folder)
            .Add(top + "files/", "", entry => entry.UnixMode = Folder)
            .Add(top + "app.yaml", Manifest)
            .Add(top + "files/a.txt", "a");
        var package = Read(zip);
        Assert.Equal(["app.yaml", "files/a.txt"], package.Files.Keys.Order());
    }

    [Theory]
    [InlineData("files\\..\\..\\a.txt")]
    [InlineData("./../a.txt")]
    [InlineData("\\a.txt")]
    public void Paths_that_escape_the_package_are_rejected_in_any_notation(string file)
    {
        var zip = new ZipBuilder().Add("app.yaml", Manifest).Add(file, "a");
        var fault = Assert.Throws<PackageException>(() => Read(zip));
        Assert.Equal(PackageProblem.PathInvalid, fault.Problem);
    }

    [Fact]
    public void A_manifest_nested_too_deeply_is_rejected_with_its_path()
    {
        var zip = new ZipBuilder().Add("apps/shop/app.yaml", Manifest).Add("README", "");
        var fault = Assert.Throws<PackageException>(() => Read(zip));
        Assert.Contains(
            "found it at 'apps/shop/app.yaml'",
            fault.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(437, "files/Größen.txt")]
    [InlineData(437, "files/Château.txt")]
    [InlineData(437, "files/Öl.txt")]
    [InlineData(932, "files/テスト.txt")]
    [InlineData(932, "files/価格.txt")]
    [InlineData(932, "files/price価格リスト.txt")]
    public void Names_in_an_old_code_page_are_read_with_a_warning(int codePage, string path)
    {
        var name = CodePagesEncodingProvider.Instance.GetEncoding(codePage)!.GetBytes(path);
        var package = Read(new ZipBuilder().Add("app.yaml", Manifest).Add(name, [1]));
        Assert.Contains(path, package.Files.Keys);
        Assert.Contains($"code page {codePage}", Assert.Single(package.Warnings), Ordinal);
    }

    [Fact]
    public void A_restored_package_keeps_hidden_files_that_a_new_package_omits()
    {
        var zip = new ZipBuilder().Add("app.yaml", Manifest).Add(".DS_Store", "icons").Build();
        var restored = AppPackageReader.FromZip(zip, "shop", null, isRestored: true);
        Assert.Equal([".DS_Store", "app.yaml"], restored.Files.Keys.Order());
        Assert.Equal(["app.yaml"], AppPackageReader.FromZip(zip, "shop").Files.Keys);
    }

    [Fact]
    public void Links_and_dot_folders_in_node_modules_are_kept_except_the_cache()
    {
        Requires.SymbolicLinks();
        var folder = Folder(
            "app.yaml",
            ".env",
            "node_modules/.pnpm/ms@2/node_modules/ms/index.js",
            "node_modules/.client/index.js",
            "node_modules/.cache/big"
        );
        var link = Path.Combine(folder, "node_modules/ms");
        Directory.CreateSymbolicLink(link, ".pnpm/ms@2/node_modules/ms");

        var package = AppPackageReader.FromFolder(folder);

        Assert.Equal(
            [
                "app.yaml",
                "node_modules/.client/index.js",
                "node_modules/.pnpm/ms@2/node_modules/ms/index.js",
            ],
            package.Files.Keys.Order(StringComparer.Ordinal)
        );
        Assert.Equal(
            [new("node_modules/ms", ".pnpm/ms@2/node_modules/ms")],
            package.Links.AsEnumerable()
        );
    }

    [Fact]
    public void FormerHash_is_the_hash_without_the_dot_folders_in_node_modules()
    {
        var folder = Folder("app.yaml", "node_modules/a.js");
        var before = AppPackageReader.FromFolder(folder);
        Assert.Null(before.FormerHash);

        Folder("node_modules/.client/index.js");
        var after = AppPackageReader.FromFolder(folder);

        Assert.NotEqual(before.ContentHash, after.ContentHash);
        Assert.Equal(before.ContentHash, after.FormerHash);
    }

    [Theory]
    [InlineData("a/link", "../b/c", "../b/c")]
    [InlineData("a/link", "./x/../../b/./c", "../b/c")]
    [InlineData("a/b/link", "../b/c", "c")]
    [InlineData("link", "a\\b", "a/b")]
    [InlineData("link", "../shop/a", null)]
    [InlineData("a/link", "../../etc", null)]
    [InlineData("a/link", "/etc/passwd", null)]
    [InlineData("a/link", "C:\\x", null)]
    [InlineData("a/link", "", null)]
    [InlineData("a/link", ".", null)]
    public void A_link_is_accepted_only_if_its_target_is_inside_the_package(
        string path,
        string target,
        string? expected
    )
    {
        var zip = new ZipBuilder()
            .Add("app.yaml", Manifest)
            .Add(path, target, entry => entry.UnixMode = 0xA1FF);
        if (expected is not null)
        {
            Assert.Equal(expected, Read(zip).Links[path]);
            return;
        }

        var fault = Assert.Throws<PackageException>(() => Read(zip));
        Assert.Equal((PackageProblem.NotRegularFile, path), (fault.Problem, fault.Entry));
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static AppPackage Read(ZipBuilder zip) => AppPackageReader.FromZip(zip.Build(), "shop");

    private string Folder(params string[] files)
    {
        var folder = Path.Combine(_root, "shop");
        foreach (var file in files)
        {
            var path = Path.Combine(folder, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, file == "app.yaml" ? Manifest : "");
        }

        return folder;
    }
}
