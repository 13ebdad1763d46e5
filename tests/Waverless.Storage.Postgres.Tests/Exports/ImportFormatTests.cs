using System.IO.Pipelines;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Exports;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Testing;

namespace Waverless.Storage.Postgres.Exports;

public sealed class ImportFormatTests
{
    private const string Key = "{'type':'key','app':'desk',";
    private const string Ann = Key + "'key':'person_1','json':{'id':1,'mail':'ann'}}";

    public static string FileOf(params string[] lines) =>
        string.Join('\n', ["{'type':'waverless','version':1}", .. lines, "{'type':'end'}"])
            .Replace('\'', '"');

    [Theory]
    [InlineData("[1]", "one complete object")]
    [InlineData(Key + "'key':'a','text':'1'", "one complete object")]
    [InlineData(Key + "'key':'a','value':'1'}", "'value' is unknown")]
    [InlineData(Key + "'key':'a','text':1}", "quotation marks")]
    [InlineData(Key + "'key':'a','text':'1','json':1}", "exactly one")]
    [InlineData(Key + "'key':'a','key':'b','text':''}", "given twice")]
    [InlineData(Key + "'key':'a','base64':'?'}", "Base64")]
    [InlineData(Key + "'key':'a','text':'','expires':'2030-01-02'}", "zone")]
    [InlineData(Key + "'key':'','text':''}", "0 bytes")]
    [InlineData(Key + "'key':'~tenant/globex/a','text':''}", "reserved")]
    [InlineData(Key + "'key':'~index/a','text':''}", "index")]
    [InlineData(Key + "'key':'plan_1','text':''}", "shared")]
    [InlineData(Key + "'key':'case_globex_1','text':''}", "another tenant")]
    [InlineData(
        Key + "'key':'person_2','json':{'id':3,'mail':'bob'}}",
        "not a valid DeskPerson. Correct or remove the line"
    )]
    [InlineData(
        Key + "'key':'person_2','json':{'id':2,'mail':'ann'}}",
        "Line 2 .* unique index Mail of DeskPerson .* Change the value of 'person_1' or 'person_2'"
    )]
    [InlineData(
        Key + "'key':'person_1','json':{'id':1,'mail':'bob'}}",
        "Line 2 has the same key 'person_1' in app 'desk'. Remove"
    )]
    [InlineData(
        Key + "'key':'a','text':'LARGE'}",
        "key 'a', tenant 'acme' .* bytes in app 'desk'.* quota is 1000.* UseTenants"
    )]
    [InlineData("{'type':'key','app':'mail','key':'a','text':''}", "has no tenants")]
    [InlineData(
        "{'type':'key','app':'dsek','key':'a','text':''}",
        "'dsek' is not deployed. Deploy the app first, or remove its lines"
    )]
    [InlineData("{'type':'blob','app':'desk','key':'a','length':1}", "expected 1")]
    [InlineData("{'type':'index','app':'desk','entities':'pet_*'}", "BuildIndexes")]
    [InlineData("{'type':'work','app':'desk','base64':'AQIDBAUG'}", "damaged")]
    [InlineData("{'type':'chunk','text':''}", "out of place")]
    public async Task A_bad_line_is_named_and_changes_nothing(string line, string reason)
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            BusyTenants.Add(w).UseTenants(tenants => tenants.Quota(bytes: 1_000))
        );
        var desk = new BusyTenants(host.Services);
        using var scope = TenantScope.Begin("acme");
        await desk.Store.SetTextAsync("kept", "1");

        var error = await Assert.ThrowsAsync<InvalidDataException>(() =>
            desk.ImportAsync(
                "acme",
                FileOf(Ann, line.Replace("LARGE", new('x', 1_000))),
                new() { Replace = true }
            )
        );

        Assert.Matches($"Line 3: .*{reason}", error.Message);
        Assert.Equal(
            "kept",
            Assert.Single((await desk.Store.ScanAsync(KvRange.Prefix(""))).Entries).Key.ToString()
        );
    }

    [Theory]
    [InlineData("2030-01-02T03:04:00.000Z")]
    [InlineData("2030-01-02T03:04Z")]
    [InlineData("2030-01-02 03:04:00+00")]
    [InlineData("2030-01-02T04:34:00+0130")]
    public async Task An_expiry_time_is_read_with_its_zone(string time)
    {
        await using var host = await WaverlessTestHost.StartAsync(w => BusyTenants.Add(w));
        var desk = new BusyTenants(host.Services);
        await desk.ImportAsync("acme", FileOf($"{Key}'key':'a','text':'','expires':'{time}'}}"));
        Assert.Contains("2030-01-02T03:04:00Z", await desk.ExportAsync("acme"));
    }

    [Fact]
    public async Task A_file_from_Windows_is_imported_only_if_it_is_complete()
    {
        await using var host = await WaverlessTestHost.StartAsync(w => BusyTenants.Add(w));
        var desk = new BusyTenants(host.Services);
        var lines = "\uFEFF" + FileOf("", Ann, " ").ReplaceLineEndings("\r\n");
        foreach (
            var part in new[]
            {
                "",
                lines[..^1],
                lines[..lines.LastIndexOf('\n')],
                $"{lines}\n{lines}",
            }
        )
        {
            await Assert.ThrowsAsync<InvalidDataException>(() => desk.ImportAsync("acme", part));
        }

        Assert.Equal(1, (await desk.ImportAsync("acme", lines)).Keys);

        using var scope = TenantScope.Begin("acme");
        await Assert.ThrowsAnyAsync<KvWriteException>(async () =>
            await desk.Store.SaveAsync(new DeskPerson(2, "ann"))
        );
    }

    [Fact]
    public async Task An_empty_export_does_not_replace_a_tenant()
    {
        await using var host = await WaverlessTestHost.StartAsync(w => BusyTenants.Add(w));
        var desk = new BusyTenants(host.Services);
        var empty = await desk.ExportAsync("acme");
        await desk.ImportAsync("acme", FileOf(Ann));

        await Assert.ThrowsAsync<InvalidDataException>(() =>
            desk.ImportAsync("acme", empty, new() { Replace = true })
        );

        Assert.Contains("person_1", await desk.ExportAsync("acme"));
    }

    [DeepRunTheory]
    [InlineData("\"desk\"", "\"dsek\"", "App 'dsek' is not deployed")]
    [InlineData(".*\"kind\":\"event\".*", "", "lines of work; expected all")]
    [ExpectsLog(Faults.Functions, LogId.EventParked)]
    public async Task An_export_that_was_edited_by_mistake_changes_nothing(
        string pattern,
        string replacement,
        string reason
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(w => BusyTenants.Add(w));
        var desk = new BusyTenants(host.Services);
        await desk.FillAsync("acme");
        var edited = Regex.Replace(await desk.ExportAsync("acme"), pattern, replacement);

        var error = await Assert.ThrowsAsync<InvalidDataException>(() =>
            desk.ImportAsync("acme", edited, new() { Replace = true })
        );

        Assert.Contains(reason, error.Message);
        Assert.Contains("person_1", await desk.ExportAsync("acme"));
    }

    [FullRunFact]
    [ExpectsLog(LogId.ImportPaused)]
    public async Task An_app_without_tenants_is_copied_byte_for_byte_and_becomes_a_tenant()
    {
        string[] texts =
        [
            "",
            "12",
            "null",
            "{\"a\": \"ü\\u00fc\", \"a\": 1.0}",
            "{\n}",
            " {}",
            "{}{}",
            "[x]",
            "😀\r\n",
        ];
        byte[][] values =
        [
            [0xFF, 0],
            .. texts.Select(Encoding.UTF8.GetBytes),
        ];
        await using var source = await StartPlainAsync();
        await using var copy = await StartPlainAsync();
        await using var tenants = await WaverlessTestHost.StartAsync(w => BusyTenants.Add(w));
        var batch = new KvBatch().Set("expiring", "1"u8, TimeSpan.FromDays(2));
        for (var number = 0; number < 2_500; number++)
        {
            batch.Set(
                [(byte)'k', (byte)(number >> 8), (byte)number],
                values[number % values.Length]
            );
        }

        await source.Store("desk").CommitAsync(batch);
        await source
            .Store("desk")
            .EnqueueTextAsync("note", "late", new() { Delay = TimeSpan.FromDays(1) });
        var (desk, apps) = (
            new BusyTenants(tenants.Services),
            copy.Services.GetRequiredService<IAppExports>()
        );
        await Assert.ThrowsAsync<OperationCanceledException>(async () =>
            await apps.ImportAsync("desk", await ExportAsync(), progress: new InterruptAt(1))
        );
        await Assert.ThrowsAsync<StorageException>(() => ReadAsync(copy));
        await apps.ImportAsync("desk", await ExportAsync());
        using (TenantScope.BeginAcross())
        {
            await Assert.ThrowsAsync<InvalidDataException>(async () =>
                await desk.Tenants.ImportAsync("acme", await ExportAsync())
            );
            await desk.Tenants.ImportAsync("acme", await ExportAsync(), new() { DataOnly = true });
        }

        var expected = await ReadAsync(source);
        Assert.Equal(expected, await ReadAsync(copy));
        using (TenantScope.Begin("acme"))
        {
            Assert.Equal(expected, await ReadAsync(tenants));
        }

        await copy
            .Services.GetRequiredService<IFlowControl>()
            .ResumeAsync(FlowTarget.ForApp("desk"));
        await copy.AdvanceAsync(TimeSpan.FromDays(1));
        Assert.Equal("late", await copy.Store("desk").GetTextAsync("note"));

        async Task<Stream> ExportAsync()
        {
            var pipe = new Pipe(new(pauseWriterThreshold: 0));
            await using var writer = pipe.Writer.AsStream();
            await source.Services.GetRequiredService<IAppExports>().ExportAsync("desk", writer);
            return pipe.Reader.AsStream();
        }
    }

    private static Task<WaverlessTestHost> StartPlainAsync() =>
        WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "desk/note",
                async (string text, FunctionContext context) =>
                {
                    await context.SetTextAsync("note", text);
                },
                f => f.OnMessage().Writes("note")
            )
        );

    private static async Task<List<string>> ReadAsync(WaverlessTestHost host) =>
        await AsyncEnumerable
            .Range(0, 10)
            .Select(page => $"k{(char)page}")
            .Append("expiring")
            .SelectMany(
                async (prefix, ct) =>
                    (
                        await host.Store("desk").ScanAsync(KvRange.Prefix(prefix), ct: ct)
                    ).Entries.AsEnumerable()
            )
            .Select(one =>
                $"{Convert.ToHexString([.. one.Key.Span, .. one.Value.Span])} {one.DeadlineMs}"
            )
            .ToListAsync();
}
