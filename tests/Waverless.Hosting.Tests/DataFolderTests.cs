using Microsoft.Extensions.Logging;
using Waverless.Hosting.Support;
using Waverless.Kv;

namespace Waverless.Hosting;

public sealed class DataFolderTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly TestLog _log = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_relative_data_folder_is_resolved_from_the_content_root()
    {
        var path = DataFolder.Prepare("data", _folder.Path, _log);
        Assert.Equal(_folder["data"], path);
        Assert.Empty(Directory.EnumerateFileSystemEntries(path!));
        Assert.Empty(_log.Of(LogLevel.Warning));
    }

    [Fact]
    public void An_unwritable_data_folder_throws_an_error_that_names_the_setting()
    {
        File.WriteAllText(_folder["file"], "");
        var failure = Assert.Throws<StorageException>(() =>
            DataFolder.Prepare("file", _folder.Path, _log)
        );
        Assert.Contains($"'{_folder["file"]}'", failure.Message, StringComparison.Ordinal);
        Assert.Contains("Waverless__DataFolder", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_host_started_in_the_file_system_root_logs_a_warning_with_its_data_path()
    {
        var root = Path.GetPathRoot(_folder.Path)!;
        var path = DataFolder.Prepare(Path.GetRelativePath(root, _folder["data"]), root, _log);
        Assert.Equal(_folder["data"], path);
        Assert.Contains(
            $"'{path}'",
            Assert.Single(_log.Of(LogLevel.Warning)),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("linux-musl-x64", 1)]
    [InlineData("alpine.3.22-x64", 1)]
    [InlineData("linux-x64", 0)]
    [InlineData("win-arm64", 0)]
    public void A_platform_without_WebAssembly_support_logs_a_warning(string platform, int warnings)
    {
        PlatformSupport.Check(platform, _log);
        Assert.Equal(
            warnings,
            _log.Of(LogLevel.Warning).Count(text => text.Contains(platform, Ordinal))
        );
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;
}
