using System.Text;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Splitting;
using Waverless.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.ReleaseNode.Recording;

/// <summary>Leaves data and waiting work in each kind of store, as PROGRAM.STORE.zip.</summary>
internal static class Recorder
{
    private static readonly TimeSpan Delay = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The setting <c>Only</c> lists the recordings to write, such as <c>plain.folder,hall.postgres</c>.
    /// <c>Outbox=false</c> is for a host that has no outbox.
    /// </summary>
    public static async Task RunAsync(string folder, string[] settings)
    {
        var options = new ConfigurationBuilder().AddCommandLine(settings).Build();
        string[] all =
        [
            .. Store.Kinds.Select(kind => $"plain.{kind}"),
            "hall.folder",
            "hall.postgres",
        ];
        Directory.CreateDirectory(folder);
        foreach (var name in options["Only"]?.Split(',') ?? all)
        {
            var parts = name.Split('.');
            using var store = new Store(parts[1]);
            var hasOutbox = store.CanKeepSends && options.GetValue("Outbox", true);
            await WriteAsync(parts[0], store, hasOutbox, settings)
                .WaitAsync(TimeSpan.FromMinutes(5));
            store.Save(Path.Combine(folder, $"{name}.zip"));
            Console.WriteLine($"Recorded {name}.zip");
        }
    }

    private static async Task WriteAsync(
        string program,
        Store store,
        bool hasOutbox,
        string[] settings
    )
    {
        if (store.HasContext)
        {
            await using var db = store.CreateContext();
            await db.Database.EnsureCreatedAsync();
        }

        if (program == "plain")
        {
            await using var earlier = await StartAsync(Clock.At(0).AddDays(-30));
            await WriteChangeLogAsync(earlier.Keys("journal"));
        }

        var host = await StartAsync(Clock.At(0));
        using var tenant = program == "plain" ? null : TenantScope.Begin(RecordedHost.Tenant);
        await WriteShopAsync(host);
        if (program == "plain")
        {
            await UploadAppsAsync(host);
            await WriteOfficeAsync(host);
            await StartSplitRunsAsync(host.Get<ISplitRuns>());
        }
        else
        {
            await WriteHallAsync(host);
        }

        if (store.HasContext)
        {
            await host.Jobs.WaitAsync(await host.Jobs.EnqueueTextAsync("shop/file", "first"));
            await host.Jobs.EnqueueTextAsync(
                "shop/file",
                "second",
                new JobOptions { Delay = Delay }
            );
        }

        // Gives the workflows and the parts time to reach their waits.
        await Task.Delay(TimeSpan.FromSeconds(2));
        await (hasOutbox ? StopWithOutboxAsync(host, store) : host.DisposeAsync().AsTask());

        Task<RecordedHost> StartAsync(DateTimeOffset now) =>
            RecordedHost.StartAsync(program, store, "write", now, settings);
    }

    /// <summary>Replaces 20 MB of values after the changes to the key "status".</summary>
    private static async Task WriteChangeLogAsync(IKvStore journal)
    {
        foreach (var status in (string[])["first", "second", "third"])
        {
            await journal.SetTextAsync("status", status);
        }

        var value = Encoding.UTF8.GetBytes(new string('x', 4000));
        for (var round = 0; round < 160; round++)
        {
            var batch = new KvBatch();
            for (var page = 0; page < 32; page++)
            {
                batch.Set($"page_{page}", value);
            }

            Require((await journal.CommitAsync(batch)).IsCommitted, "A batch was not committed.");
        }
    }

    private static async Task WriteShopAsync(RecordedHost host)
    {
        var (shop, timers) = (host.Shop, host.Get<ITimers>("shop"));
        await shop.SetTextAsync("plan", "gold");
        await shop.SetTextAsync("cart", "tea");
        await shop.DeleteAsync("cart");
        await shop.SetBlobAsync("scan", new MemoryStream(ShopFunctions.Blob));
        await host.SendAsync("shop/place", "tea", idempotencyKey: "shop/place");
        await shop.EnqueueTextAsync("shop/note", "message", new MessageOptions { Delay = Delay });
        await timers.SetAsync(
            new NamedTimer("due", "note", FunctionTimer.Once(Clock.At(5))).WithText("timer")
        );
        await timers.SetAsync(new NamedTimer("later", "note", FunctionTimer.Once(Clock.At(50))));
        await shop.SaveAsync(new Booking("a_1", "north", 3));
        await shop.SaveAsync(new Booking("b", "south", 2));
        await shop.SaveAsync(new Booking("c", "north", 1));

        var ended = await host.Jobs.EnqueueTextAsync("shop/note", "ended");
        var later = new JobOptions { Delay = Delay };
        var waiting = await host.Jobs.EnqueueTextAsync("shop/note", "waiting", later);
        await host.Jobs.WaitAsync(ended);
        await shop.SetTextAsync("jobs", $"{ended} {waiting}");

        var run = new WorkflowOptions { Id = "w1" };
        await host.Workflows.StartAsync("shop/deliver", new Payment(40), run);
        await WaitForNoteAsync(host, "workflow");
    }

    private static async Task WriteHallAsync(RecordedHost host)
    {
        var options = new JobOptions { Tags = ["customer:7"] };
        var job = await host.Jobs.EnqueueTextAsync("shop/import", "tea", options);
        await host.Jobs.WaitAsync(job);
        var first = await host.Get<IWorkOutputs>().OfJob(job).FollowAsync().FirstAsync();
        await host.Shop.SetTextAsync("position", first.Id);
        await host.Workflows.StartAsync("shop/sell", 10, new WorkflowOptions { Id = "w2" });
        await Hall.ReserveAsync(host, "first");
    }

    private static async Task WriteOfficeAsync(RecordedHost host)
    {
        var call = MailJobs.SendAsync("ann", new Payment(5), copies: 2);
        var job = await host.Jobs.EnqueueAsync(call, new JobOptions { Delay = Delay });
        await host.Shop.SetTextAsync("mail", job);
        foreach (var id in (string[])["returned", "cancelled", "broken"])
        {
            await host.Workflows.StartAsync("shop/lend", id, new WorkflowOptions { Id = id });
            await WaitForNoteAsync(host, $"{id}lent");
        }
    }

    /// <summary>Leaves an ended run, and runs that wait in a part and in a share.</summary>
    private static async Task StartSplitRunsAsync(ISplitRuns runs)
    {
        foreach (var name in (string[])["ended", "unreduced", "unmapped"])
        {
            var text = $"{string.Concat(Enumerable.Repeat("tea\n", 1024))}{name}\n";
            await runs.StartAsync(
                "words/map",
                new MemoryStream(Encoding.UTF8.GetBytes(text)),
                name
            );
            await Task.Delay(TimeSpan.FromSeconds(2));
        }

        await runs.WaitAsync("words/map", "ended");
    }

    /// <summary>The apps whose names begin with "bare" lack a declaration that later uploads need.</summary>
    private static async Task UploadAppsAsync(RecordedHost host)
    {
        await UploadAsync("caller", "caller", "ask: {http.any: , calls: [prices/quote]}");
        await UploadAsync("barecaller", "caller", "ask: {http.any: }");
        await UploadAsync("page", "command", "web: {http.any: {answer: cgi}}");
        await UploadAsync("barepage", "command", "web: {http.any: }");
        await UploadAsync("counter", "component", "web: {http.any: , kvs: {'a{}/{}': [get, set]}}");
        Require(await host.SendAsync("counter/web/count?a1") == (200, "1 "), "The count is wrong.");

        async Task UploadAsync(string app, string guest, string function)
        {
            using var wasm = new MemoryStream();
            await typeof(Recorder).Assembly.GetManifestResourceStream(guest)!.CopyToAsync(wasm);
            var files = new Dictionary<string, byte[]>
            {
                ["app.yaml"] = Encoding.UTF8.GetBytes($"fns: {{{function}}}"),
                ["app.wasm"] = wasm.ToArray(),
            };
            await host.Get<IApps>().DeployAsync(app, AppSource.FromFiles(files));
        }
    }

    /// <summary>Commits a send after the host has stopped, so that its row waits in the outbox.</summary>
    private static async Task StopWithOutboxAsync(RecordedHost host, Store store)
    {
        await using var connection = store.CreateConnection();
        await connection.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await host.Jobs.InTransaction(transaction).EnqueueTextAsync("shop/note", "outbox");
        await host.DisposeAsync();
        await transaction.CommitAsync();
    }

    private static async Task WaitForNoteAsync(RecordedHost host, string text)
    {
        while (await host.Shop.GetTextAsync($"note_{text}") is null)
        {
            await Task.Delay(20);
        }
    }

    private static void Require(bool condition, string message)
    {
        if (!condition)
        {
            throw new InvalidOperationException(message);
        }
    }
}
