using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Exports;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Storage.Postgres.Exports;

/// <summary>Each test repeats itself in child processes with a heap of 192 MiB.</summary>
[ExpectsLog(Faults.Store, LogId.ImportPaused)]
public sealed class LargeImportTests : IDisposable
{
    private const string FolderVariable = "WAVERLESS_TEST_IMPORT_FOLDER";
    private const string KillVariable = "WAVERLESS_TEST_IMPORT_KILL";
    private const int KeysPerTenant = 50;

    private static readonly string? Inherited = Environment.GetEnvironmentVariable(FolderVariable);

    private readonly string _folder =
        Inherited ?? Directory.CreateTempSubdirectory("waverless-").FullName;

    private string ExportPath => Path.Combine(_folder, "export.jsonl");

    public void Dispose()
    {
        if (Inherited is null)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    [DeepRunFact]
    public async Task Two_gigabytes_of_4000_tenants_replace_their_source()
    {
        if (Inherited is null)
        {
            await RunChildAsync();
            return;
        }

        await UseAsync(async desk =>
        {
            await ExportAsync(desk, 4_000);
            Assert.True(new FileInfo(ExportPath).Length > 2_000_000_000);
            await ImportAsync(desk, null);
            await CheckAsync(desk, 4_000);
        });
    }

    [DeepRunFact]
    public async Task A_killed_import_is_completed_by_the_same_call()
    {
        if (Environment.GetEnvironmentVariable(KillVariable) is { } report)
        {
            await UseAsync(desk =>
                ImportAsync(desk, new KillAt(int.Parse(report, CultureInfo.InvariantCulture)))
            );
            return;
        }

        var random = new Random(TestSeed.Value);
        await UseAsync(desk => ExportAsync(desk, 20));
        foreach (
            var killAt in new[] { random.Next(1, 10), random.Next(20, 80), random.Next(90, 105) }
        )
        {
            await RunChildAsync(killAt);
            await UseAsync(async desk =>
            {
                await Assert.ThrowsAsync<StorageException>(() => CheckAsync(desk, 20));
                await ImportAsync(desk, null);
                await CheckAsync(desk, 20);
            });
        }
    }

    [DeepRunFact]
    public async Task A_line_is_imported_or_refused_by_its_share_of_the_heap()
    {
        if (Inherited is null)
        {
            await RunChildAsync();
            return;
        }

        await UseAsync(async desk =>
        {
            await ImportChunkAsync(desk, 15);
            var error = await Assert.ThrowsAsync<InvalidDataException>(() =>
                ImportChunkAsync(desk, 200)
            );
            Assert.Contains("Line 3: The line has more than 16777216 bytes", error.Message);
        });
    }

    private static string ValueOf(int tenant, int key) => $"{tenant}/{key}".PadRight(10_000, 'x');

    private static async Task CheckAsync(BusyTenants desk, int tenants)
    {
        for (var tenant = 0; tenant < tenants; tenant++)
        {
            using var scope = TenantScope.Begin($"t{tenant}");
            var page = await desk.Store.ScanAsync(KvRange.Prefix(""));
            Assert.Equal(KeysPerTenant, page.Entries.Count);
            for (var key = 0; key < KeysPerTenant; key++)
            {
                Assert.True(Ascii.Equals(ValueOf(tenant, key), page.Entries[key].Value.Span));
            }
        }

        Assert.Equal(
            tenants,
            (await desk.Get<IAppExports>().ExportAsync("desk", Stream.Null)).Records
        );
    }

    private async Task ExportAsync(BusyTenants desk, int tenants)
    {
        for (var tenant = 0; tenant < tenants; tenant++)
        {
            using var scope = TenantScope.Begin($"t{tenant}");
            var batch = new KvBatch().Enqueue(
                "work",
                "x"u8,
                new() { Delay = TimeSpan.FromDays(1) }
            );
            for (var key = 0; key < KeysPerTenant; key++)
            {
                batch.Set($"k_{key:D2}", Encoding.UTF8.GetBytes(ValueOf(tenant, key)));
            }

            Assert.True((await desk.Store.CommitAsync(batch)).IsCommitted);
        }

        await using var file = File.Create(ExportPath);
        await desk.Get<IAppExports>().ExportAsync("desk", file);
        await desk.Store.SetTextAsync("~tenant/t0/later", "");
    }

    private async Task ImportAsync(BusyTenants desk, KillAt? progress)
    {
        await using var file = File.OpenRead(ExportPath);
        await desk.Get<IAppExports>().ImportAsync("desk", file, new() { Replace = true }, progress);
    }

    private async Task ImportChunkAsync(BusyTenants desk, int mebibytes)
    {
        var ends = ImportFormatTests
            .FileOf("{'type':'blob','key':'~tenant/a/b'}", "{'type':'chunk','text':'*'}")
            .Split('*');
        await File.WriteAllTextAsync(ExportPath, ends[0]);
        foreach (var part in Enumerable.Repeat(new string('x', 1 << 20), mebibytes).Append(ends[1]))
        {
            await File.AppendAllTextAsync(ExportPath, part);
        }

        await ImportAsync(desk, null);
    }

    private async Task UseAsync(Func<BusyTenants, Task> use)
    {
        await using var host = await PostgresHost.StartAsync(w =>
            w.UseTenants(_ => { })
                .Configure(options => options.DataFolder = Path.Combine(_folder, "data"))
                .AddFunction("desk/work", () => 1, f => f.OnMessage())
        );
        using var across = TenantScope.BeginAcross();
        await use(new(host.Services));
    }

    private async Task RunChildAsync(int killAt = 0, [CallerMemberName] string test = "")
    {
        var type = typeof(LargeImportTests);
        using var child = Process.Start(
            new ProcessStartInfo(
                "dotnet",
                [type.Assembly.Location, "-method", $"{type.FullName}.{test}"]
            )
            {
                Environment =
                {
                    ["DOTNET_GCHeapHardLimit"] = "C000000",
                    [FolderVariable] = _folder,
                    [KillVariable] = $"{killAt}",
                },
                RedirectStandardOutput = true,
            }
        )!;
        var output = await child.StandardOutput.ReadToEndAsync();
        await child.WaitForExitAsync();
        Assert.True(killAt == 0 ? child.ExitCode == 0 : child.ExitCode is not (0 or 1), output);
    }

    private sealed class KillAt(int report) : IProgress<DataProgress>
    {
        public void Report(DataProgress value)
        {
            if (--report == 0)
            {
                using var self = Process.GetCurrentProcess();
                self.Kill();
            }
        }
    }
}
