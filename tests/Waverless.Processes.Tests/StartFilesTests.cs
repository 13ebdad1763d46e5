using System.IO.Compression;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Kv;
using Waverless.Processes.Checkpoints;
using Waverless.Processes.Starting;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>
/// Sharing of files for fast starts between nodes, and the checks of received files.
/// </summary>
public sealed class StartFilesTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-kit-").FullName;
    private ProcessNode? _node;
    private SharedStartFiles? _starts;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private IKvStore Store => _node!.Services.GetRequiredKeyedService<IKvStore>("tested");

    public async ValueTask InitializeAsync()
    {
        // Uses an app's store instead of the cluster's metadata.
        var package = ProcessPackage.OfScript("exit 1", ProcessPackage.Manifest("echo"));
        _node = await ProcessNode.StartAsync(package);
        _starts = new SharedStartFiles(() => Store, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _node!.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task An_uploaded_file_can_be_fetched_only_for_the_same_app_and_version()
    {
        await _starts!.UploadAsync("shop", "v1", Write("offered", "classes"), Ct);
        var fetched = At("fetched");
        Assert.False(await _starts.TryFetchAsync("shop", "v2", fetched, Ct));
        Assert.False(await _starts.TryFetchAsync("other", "v1", fetched, Ct));
        Assert.False(File.Exists(fetched));
        Assert.True(await _starts.TryFetchAsync("shop", "v1", fetched, Ct));
        Assert.Equal("classes", await File.ReadAllTextAsync(fetched, Ct));
    }

    [Fact]
    public async Task An_interrupted_upload_is_not_fetched_and_does_not_block_the_next_upload()
    {
        await using (var writer = await Store.OpenBlobWriteAsync("start-files/half", Ct))
        {
            await writer.WriteAsync(new byte[300_000], Ct);
        }

        Assert.False(await _starts!.TryFetchAsync("shop", "v1", At("fetched"), Ct));
        await _starts.UploadAsync("shop", "v1", Write("offered", "classes"), Ct);
        Assert.True(await _starts.TryFetchAsync("shop", "v1", At("fetched"), Ct));
    }

    [Fact]
    public async Task Exceeding_PerAppMax_deletes_the_oldest_file()
    {
        for (var version = 0; version <= SharedStartFiles.PerAppMax; version++)
        {
            await _starts!.UploadAsync("shop", $"v{version}", Write("file", $"{version}"), Ct);
        }

        Assert.False(await _starts!.TryFetchAsync("shop", "v0", At("fetched"), Ct));
        Assert.True(await _starts.TryFetchAsync("shop", "v1", At("fetched"), Ct));
        var kept = await Store.ScanAsync(KvRange.Prefix("start-files/"), 0, Ct);
        Assert.Equal(SharedStartFiles.PerAppMax, kept.Entries.Count);
    }

    [Fact]
    public async Task A_file_larger_than_BytesMax_is_not_shared()
    {
        var large = Write("large", "");
        await using (var file = File.OpenWrite(large))
        {
            file.SetLength(SharedStartFiles.BytesMax + 1);
        }

        await _starts!.UploadAsync("shop", "v1", large, Ct);
        Assert.False(await _starts.TryFetchAsync("shop", "v1", At("fetched"), Ct));
    }

    [Fact]
    public void The_start_key_differs_by_version_program_and_options_but_not_by_folder()
    {
        var plan = new StartPlan("shop", "/", "/bin/sh", ["-c"], SystemProgram.Variables);
        var options = new Dictionary<string, string> { ["JAVA_TOOL_OPTIONS"] = "-Xmx1g" };
        string[] names =
        [
            StartKey.ForCluster("v1", plan),
            StartKey.ForCluster("v2", plan),
            StartKey.ForCluster("v1", plan with { Program = "/bin/true" }),
            StartKey.ForCluster("v1", plan with { Variables = options }),
        ];
        Assert.Equal(names.Length, names.Distinct().Count());
        var elsewhere = new Dictionary<string, string> { ["HOME"] = "/home/other" };
        Assert.Equal(
            names[0],
            StartKey.ForCluster("v1", plan with { Folder = "/other", Variables = elsewhere })
        );
    }

    [Fact]
    public void Unpacking_restores_the_packed_files_and_enforces_the_size_limit()
    {
        var date = new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc);
        Directory.CreateDirectory(At("in/deep"));
        var file = Write("in/deep/größe 🎈", "x");
        PackedFiles.Pack(At("in"), [file], date, At("packed"));
        Assert.Equal(date, PackedFiles.Unpack(At("packed"), At("out")));
        Assert.Equal("x", File.ReadAllText(At("out/deep/größe 🎈")));
        Assert.Throws<InvalidDataException>(() =>
            PackedFiles.Unpack(At("packed"), At("small"), bytesMax: 0)
        );
    }

    [Theory]
    [InlineData("../outside", "1")]
    [InlineData("/tmp/outside", "1")]
    [InlineData("inside", "no date")]
    [InlineData("inside", "-1")]
    public void Unpacking_rejects_a_path_outside_the_folder_or_an_invalid_date(
        string name,
        string date
    )
    {
        using (var archive = new ZipArchive(File.Create(At("packed")), ZipArchiveMode.Create))
        {
            archive.Comment = date;
            archive.CreateEntry(name);
        }

        Assert.Throws<InvalidDataException>(() => PackedFiles.Unpack(At("packed"), At("out")));
        Assert.False(File.Exists(At("outside")));
    }

    [Fact]
    public void Too_many_files_are_refused()
    {
        using (var archive = new ZipArchive(File.Create(At("packed")), ZipArchiveMode.Create))
        {
            archive.Comment = "1";
            for (var file = 0; file <= PackedFiles.CountMax; file++)
            {
                archive.CreateEntry($"{file}");
            }
        }

        Assert.Throws<InvalidDataException>(() => PackedFiles.Unpack(At("packed"), At("out")));
        Assert.False(Directory.Exists(At("out")));
    }

    private string At(string name) => Path.Combine(_folder, name);

    private string Write(string name, string text)
    {
        File.WriteAllText(At(name), text);
        return At(name);
    }
}
