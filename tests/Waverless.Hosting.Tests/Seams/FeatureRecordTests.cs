using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Hosting.Features;

/// <summary>A host with tenants runs <see cref="Notes"/>, which uses only the seams of the kernel.</summary>
public sealed class FeatureRecordTests : IDisposable
{
    private static readonly string[] Tenants = ["acme", "globex", "hooli", "initech", "umbrella"];

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task Notes_commit_with_the_writes_of_a_function_or_not_at_all()
    {
        await using var node = await StartAsync(1, new());
        await WriteAsync(node, "acme", "first");

        using var scope = TenantScope.Begin("acme");
        var failed = await node.CascadeAsync("desk/write", "fail");

        Assert.Equal(InvocationStatus.Failed, failed.Status);
        Assert.Equal(NotesOf("acme", "first"), await ReadAsync(node));
        var key = (await node.Store("desk").GetAsync("text"))!.Value;
        Assert.Equal("first", Encoding.UTF8.GetString(key.Value.Span));
        Assert.All(await ScanAsync(node, 0), note => Assert.Equal(key.Number, note.Number));
    }

    [Fact]
    public async Task Notes_follow_their_tenants_and_keep_the_changes_made_during_the_copy()
    {
        await using (var before = await StartAsync(1, new(), isStored: true))
        {
            await FillAsync(before, "old");
        }

        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var notes = new Notes { CanCopy = changed.Task };
        await using var node = await StartAsync(4, notes, isStored: true);
        var moving = Array.FindAll(
            Tenants,
            one => new KeyPartitioner(4, []).PartitionOfValue(one) > 0
        );
        Assert.True(moving.Length >= 3);
        await Eventually.HoldsAsync(() => notes.IsCopying.Task.IsCompleted);
        await WriteAsync(node, moving[0], "new");
        await WriteAsync(node, moving[1], "delete");
        changed.SetResult();
        await Eventually.HoldsAsync(() => !node.Node.Layouts.Changes.Any());

        Assert.Equal(
            Tenants.SelectMany(one =>
                one == moving[1]
                    ? [$"{one}/last=delete"]
                    : NotesOf(one, one == moving[0] ? "new" : "old")
            ),
            await ReadAsync(node)
        );
    }

    [Fact]
    public async Task The_notes_of_one_tenant_are_exported_imported_and_erased()
    {
        await using var source = await StartAsync(2, new());
        await using var target = await StartAsync(3, new());
        await FillAsync(source, "old");
        await WriteAsync(target, "globex", "own");

        var lines = await ExportAsync(source, "acme");
        await ImportAsync(target, "acme", lines);
        await EraseAsync(source, "acme");

        Assert.Equal(
            [.. NotesOf("acme", "old"), .. NotesOf("globex", "own")],
            await ReadAsync(target)
        );
        Assert.Equal(Tenants[1..].SelectMany(one => NotesOf(one, "old")), await ReadAsync(source));

        // An import replaces neither the notes of its tenant by accident, nor those of another.
        using (TenantScope.Begin("acme"))
        {
            await target.Store("desk").DeleteAsync("text");
        }

        var used = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            ImportAsync(target, "acme", lines)
        );
        Assert.Contains("has placed-notes in 'desk'", used.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidDataException>(() =>
            ImportAsync(
                source,
                "other",
                lines.Replace("\"acme\"", "\"other\"", StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public async Task A_host_without_the_feature_keeps_its_records_and_refuses_to_import_them()
    {
        string lines;
        await using (var before = await StartAsync(1, new(), isStored: true))
        {
            await WriteAsync(before, "acme", "old");
            lines = await ExportAsync(before, "acme");
        }

        await using var node = await StartAsync(1, null, isStored: true);
        await EraseAsync(node, "acme");
        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() =>
            ImportAsync(node, "acme", lines)
        );

        Assert.StartsWith(
            "Nothing was imported. Line 3:",
            refusal.Message,
            StringComparison.Ordinal
        );
        Assert.Equal(NotesOf("acme", "old"), await ReadAsync(node));
    }

    [Theory]
    [InlineData("note/", "cannot move")]
    [InlineData("timer/note/", "also declared as 'timer/'")]
    public async Task A_prefix_that_would_lose_records_fails_the_start(string prefix, string reason)
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync(1, new(prefix))
        );

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    private static string[] NotesOf(string tenant, string text) =>
        [$"{tenant}/last={text}", $"{tenant}/memo={text}"];

    private static async Task WriteAsync(TestNode node, string tenant, string text)
    {
        using var scope = TenantScope.Begin(tenant);
        await node.CallAsync("desk/write", text);
    }

    private static Task FillAsync(TestNode node, string text) =>
        Task.WhenAll(Tenants.Select(tenant => WriteAsync(node, tenant, text)));

    private static async Task<IReadOnlyList<KvEntry>> ScanAsync(TestNode node, int partition) =>
        (
            await node.Node.Engine.ScanAsync(
                new("desk", partition),
                KvRange.Prefix(Notes.KeyPrefix),
                new(0, KeyArea.System),
                default
            )
        ).Entries;

    /// <summary>Returns all notes, and checks that each is in the partition of its tenant.</summary>
    private static async Task<List<string>> ReadAsync(TestNode node)
    {
        var (layout, notes) = (
            node.Node.Catalog.Current.Apps["desk"].Partitions,
            new List<string>()
        );
        for (var partition = 0; partition < layout.Count; partition++)
        {
            foreach (var note in await ScanAsync(node, partition))
            {
                Assert.Equal(layout.PartitionOfValue(Notes.TenantOf(note.Key)), partition);
                notes.Add(
                    $"{note.Key}={Encoding.UTF8.GetString(note.Value.Span)}"[
                        Notes.KeyPrefix.Length..
                    ]
                );
            }
        }

        return [.. notes.Order(StringComparer.Ordinal)];
    }

    private static async Task<string> ExportAsync(TestNode node, string tenant)
    {
        using var across = TenantScope.BeginAcross();
        using var lines = new MemoryStream();
        await node.Services.GetRequiredService<ITenants>().ExportAsync(tenant, lines);
        return Encoding.UTF8.GetString(lines.ToArray());
    }

    private static async Task ImportAsync(TestNode node, string tenant, string lines)
    {
        using var across = TenantScope.BeginAcross();
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(lines));
        await node.Services.GetRequiredService<ITenants>().ImportAsync(tenant, file);
    }

    private static async Task EraseAsync(TestNode node, string tenant)
    {
        using var across = TenantScope.BeginAcross();
        await node.Services.GetRequiredService<ITenants>().EraseAsync(tenant);
    }

    private static async Task RunAsync(FunctionContext context)
    {
        var text = Encoding.UTF8.GetString(context.Payload.Bytes);
        await context.SetTextAsync("text", text);
        await context.CommitAsync(Notes.Set("memo", text == "delete" ? "" : text));
        if (text == "fail")
        {
            throw new InvalidOperationException("The run fails after its writes.");
        }
    }

    private Task<TestNode> StartAsync(int partitions, Notes? notes, bool isStored = false) =>
        TestNode.StartAsync(
            waverless =>
            {
                waverless
                    .UseTenants(_ => { })
                    .ConfigureApp("desk", app => app.Partitions(partitions))
                    .AddFunction("desk/write", RunAsync, f => f.Writes("text"));
                if (notes is not null)
                {
                    waverless.Services.AddSingleton<IPlugin>(notes);
                }

                if (!isStored)
                {
                    waverless.UseMemory();
                }
            },
            isStored ? TestNode.Settings(("DataFolder", _folder["data"])) : null
        );
}
