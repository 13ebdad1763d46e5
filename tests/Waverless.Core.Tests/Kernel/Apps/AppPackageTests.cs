namespace Waverless.Apps;

public sealed class AppPackageTests : IDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("waverless-apps-").FullName;

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Fact]
    public void A_package_read_from_a_folder_is_named_after_the_folder()
    {
        var folder = Folder("shop", ("app.yaml", "fns: {f: }"), ("app.wasm", "\0asm"));
        Write(folder, "files/a/b.txt", "b");
        Write(folder, ".git/config", "left out");
        var package = AppPackageReader.FromFolder(folder + "/");
        Assert.Equal("shop", package.Manifest.Name);
        Assert.Equal(["app.wasm", "app.yaml", "files/a/b.txt"], package.Files.Keys.Order());
        Assert.Equal(ArtifactKind.Wasm, package.Artifact);
    }

    [Fact]
    public void The_same_content_has_the_same_hash_in_a_folder_and_in_any_zip_order()
    {
        var folder = Folder("app", ("app.yaml", "fns: {f: }"), ("app.wasm", "\0asm"));
        var fromFolder = AppPackageReader.FromFolder(folder);
        var fromZip = AppPackageReader.FromZip(ZipBuilder.Package(), "app");
        var reversed = new ZipBuilder()
            .Add("app.wasm", "\0asm")
            .Add("app.yaml", "fns: {f: }")
            .Build();
        Assert.Equal(fromFolder.ContentHash, fromZip.ContentHash);
        Assert.Equal(fromZip.ContentHash, AppPackageReader.FromZip(reversed, "app").ContentHash);
        Assert.Matches("^[0-9a-f]{64}$", fromZip.ContentHash);
    }

    [Fact]
    public void A_different_app_name_file_name_or_content_changes_the_hash()
    {
        var hashes = new[]
        {
            AppPackageReader.FromZip(ZipBuilder.Package(), "app"),
            AppPackageReader.FromZip(ZipBuilder.Package(), "app2"),
            AppPackageReader.FromZip(ZipBuilder.Package("fns: {f:  }"), "app"),
            AppPackageReader.FromZip(
                new ZipBuilder().Add("app.yaml", "fns: {f: }").Add("app.wasm", "\0asn").Build(),
                "app"
            ),
            AppPackageReader.FromZip(
                new ZipBuilder().Add("app.yaml", "fns: {f: }").Add("app.wasn", "\0asm").Build(),
                "app"
            ),
        }.Select(package => package.ContentHash);
        Assert.Equal(5, hashes.Distinct().Count());
    }

    [Fact]
    public void The_hash_of_a_delegate_package_changes_with_each_manifest_setting()
    {
        string[] manifests =
        [
            "fns: {f: }",
            "fns: {g: }",
            "fns: {f: {rpc: }}",
            "fns: {f: {http.get: {call: indirect}}}",
            "fns: {f: {http.get: {call: direct}}}",
            "fns: {f: {kvs: {k: [get]}}}",
            "fns: {f: {kvs: {k: [set]}}}",
            "fns: {f: {kvs: {k: [get]}, condition: {kv_set: 0}}}",
            "fns: {f: {kvs: {k: [get]}, condition: {kv_new: 0}}}",
            "fns: {f: {limits: {queue: 1}}}",
            "limits: {queue: 1}\nfns: {f: }",
            "fns: {f: {instance: reuse}}",
            "fns: {f: {commit: atomic}}",
            "fns: {f: {timer: 1s}}",
            "fns: {f: {timer: 2s}}",
            "fns: {f: {partition: {header: X}}}",
            "fns: {f: {partition: {route: 0}}}",
            "fns: {f: {env: {A: b}}}",
            "fns: {f: {config: {A: b}}}",
            "fns: {f: {http_out: [a.b]}}",
            "fns: {f: {affinity: {tags: [a]}}}",
            "fns: {f: {affinity: {nodes: 2}}}",
            "fns: {f: {affinity: {nodes: '2,3'}}}",
            "partition: 2\nfns: {f: }",
            "default: f\nfns: {f: }",
            "shares: {b: {k: [get]}}\nfns: {f: }",
        ];
        var packages = manifests
            .Select(yaml => AppPackage.Create(ManifestReader.Parse(yaml, "app.yaml", "app")[0]))
            .ToList();
        Assert.Equal(manifests.Length, packages.Select(p => p.ContentHash).Distinct().Count());
        Assert.All(packages, package => Assert.Equal(ArtifactKind.None, package.Artifact));
        Assert.All(packages, package => Assert.Null(package.ArtifactPath));
    }

    [Fact]
    public void A_package_without_a_manifest_is_rejected()
    {
        Refuse(PackageProblem.ManifestMissing, null, Folder("a", ("app.wasm", "x")));
        Refuse(PackageProblem.ManifestMissing, null, Folder("b", ("sub/app.yaml", "fns: {f: }")));
    }

    [Fact]
    public void Two_manifests_or_artifacts_are_rejected()
    {
        var manifests = Folder("a", ("app.yaml", "fns: {f: }"), ("app.yml", "fns: {f: }"));
        Refuse(PackageProblem.Ambiguous, "app.yml", manifests);
        var artifacts = Folder("b", ("app.yaml", "fns: {f: }"), ("app.wasm", ""), ("app.jar", ""));
        Refuse(PackageProblem.Ambiguous, "app.jar", artifacts);
    }

    [Theory]
    [InlineData("other: {f: }")]
    [InlineData("third: {f: }\nother: {f: }")]
    public void A_manifest_of_other_apps_is_rejected(string manifest)
    {
        var fault = Assert.Throws<PackageException>(() =>
            AppPackageReader.FromZip(ZipBuilder.Package(manifest), "app")
        );
        Assert.Equal(PackageProblem.WrongApp, fault.Problem);
        Assert.Contains("'other'", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_manifest_with_several_apps_gives_a_package_for_each_name()
    {
        var zip = ZipBuilder.Package("one: {f: {sync: sync}}\ntwo: {g: {sync: async}}");

        var one = AppPackageReader.FromZip(zip, "one");
        var two = AppPackageReader.FromZip(zip, "two");

        Assert.Equal("f", Assert.Single(one.Manifest.Functions).Name);
        Assert.Equal("g", Assert.Single(two.Manifest.Functions).Name);
        Assert.NotEqual(one.ContentHash, two.ContentHash);
    }

    [Fact]
    public void A_manifest_with_an_unknown_value_of_sync_is_rejected() =>
        Assert.Throws<ManifestException>(() =>
            AppPackageReader.FromZip(ZipBuilder.Package("app: {f: {sync: later}}"), "app")
        );

    [Fact]
    public void A_manifest_that_names_its_own_app_is_accepted() =>
        Assert.Equal(
            "app",
            AppPackageReader.FromZip(ZipBuilder.Package("app: {f: }"), "app").Manifest.Name
        );

    [Theory]
    [InlineData("metrics")]
    [InlineData("a/b")]
    [InlineData("")]
    public void An_invalid_app_name_is_rejected_before_the_zip_is_read(string name)
    {
        var fault = Assert.Throws<PackageException>(() => AppPackageReader.FromZip(default, name));
        Assert.Equal(PackageProblem.WrongApp, fault.Problem);
    }

    [Fact]
    public void An_invalid_manifest_in_a_package_throws_ManifestException()
    {
        var fault = Assert.Throws<ManifestException>(() =>
            AppPackageReader.FromZip(ZipBuilder.Package("fns: {f: {rcp: }}"), "app")
        );
        Assert.Equal("app", fault.App);
        Assert.Equal("app.yaml", Assert.Single(fault.Errors).File);
        Assert.IsType<AppRejectedException>(fault, exactMatch: false);
    }

    [Fact]
    public void Links_in_a_folder_are_rejected()
    {
        Requires.SymbolicLinks();
        var folder = Folder("app", ("app.yaml", "fns: {f: }"));
        File.CreateSymbolicLink(Path.Combine(folder, "link"), "/etc/passwd");
        Refuse(PackageProblem.NotRegularFile, "link", folder);
    }

    [Fact]
    public void A_missing_folder_is_rejected() =>
        Refuse(PackageProblem.Unreadable, null, Path.Combine(root, "missing"));

    [Fact]
    public void A_folder_over_a_package_limit_is_rejected()
    {
        var folder = Folder("app", ("app.yaml", "fns: {f: }"), ("a", "12345"), ("b", "12345"));
        var limits = PackageLimits.Default;
        Refuse(PackageProblem.TooLarge, "a", folder, limits with { FileBytesMax = 4 });
        Refuse(PackageProblem.TooLarge, "b", folder, limits with { TotalBytesMax = 19 });
        Refuse(PackageProblem.TooLarge, null, folder, limits with { EntriesMax = 2 });
        Assert.NotNull(
            AppPackageReader.FromFolder(folder, null, limits with { TotalBytesMax = 20 })
        );
    }

    private static void Refuse(
        PackageProblem problem,
        string? entry,
        string folder,
        PackageLimits? limits = null
    )
    {
        var fault = Assert.Throws<PackageException>(() =>
            AppPackageReader.FromFolder(folder, null, limits)
        );
        Assert.True(problem == fault.Problem, $"{fault.Problem}: {fault.Message}");
        Assert.Equal(entry, fault.Entry);
    }

    private string Folder(string name, params (string Path, string Content)[] files)
    {
        var folder = Path.Combine(root, name);
        foreach (var (path, content) in files)
        {
            Write(folder, path, content);
        }

        return folder;
    }

    private static void Write(string folder, string path, string content)
    {
        var file = Path.Combine(folder, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, content);
    }
}
