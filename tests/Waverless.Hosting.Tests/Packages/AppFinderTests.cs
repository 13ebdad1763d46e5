using Waverless.Apps;
using Waverless.Hosting.Support;

namespace Waverless.Hosting.Packages;

public sealed class AppFinderTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void App_folders_and_zips_are_found_in_a_parent_folder()
    {
        TestPackages.WriteHello(_folder["b"], "1");
        Directory.CreateDirectory(_folder["empty"]);
        File.WriteAllText(_folder["readme.txt"], "no app");
        File.WriteAllBytes(_folder["a.zip"], PackageZip.Pack(TestPackages.Hello("1", "a")));
        Assert.Equal(["b", "a"], Find(_folder.Path));
    }

    [Fact]
    public void An_app_is_found_by_its_folder_and_by_its_zip()
    {
        TestPackages.WriteHello(_folder["b"], "1");
        File.WriteAllBytes(_folder["a.zip"], PackageZip.Pack(TestPackages.Hello("1", "a")));
        Assert.Equal(["b"], Find(_folder["b"]));
        Assert.Equal(["a"], Find(_folder["a.zip"]));
    }

    [Fact]
    public void A_path_without_apps_throws_an_error_that_names_the_path()
    {
        foreach (var path in new[] { _folder.Path, _folder["missing"] })
        {
            var rejection = Assert.Throws<AppRejectedException>(() => Find(path));
            Assert.Contains($"'{path}'", rejection.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void FindAny_accepts_an_empty_or_missing_folder_but_not_a_missing_zip()
    {
        Assert.Empty(AppFinder.FindAny(_folder.Path, PackageLimits.Default));
        Assert.Empty(AppFinder.FindAny(_folder["missing"], PackageLimits.Default));
        Assert.Throws<AppRejectedException>(() =>
            AppFinder.FindAny(_folder["missing.zip"], PackageLimits.Default)
        );
    }

    [Fact]
    public void An_invalid_zip_is_rejected()
    {
        File.WriteAllText(_folder["a.zip"], "not a zip");
        Assert.Throws<PackageException>(() => Find(_folder.Path));
    }

    private static List<string> Find(string path) =>
        AppFinder
            .Find(path, PackageLimits.Default)
            .Select(package => package.Manifest.Name)
            .ToList();
}
