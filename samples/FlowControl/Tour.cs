using System.Diagnostics;
using System.Text;
using Waverless.Flow;
using Waverless.Kv;

namespace FlowControl;

/// <summary>Shows fairness, a limit, a pause and a debounce, and checks their results.</summary>
internal sealed class Tour(
    [FromKeyedServices("crm")] IKvStore store,
    IFlowControl flow,
    MailService mail,
    Journal journal
)
{
    private const int Contacts = 50_000;
    private static readonly string[] SmallTenants = ["bakery", "florist", "garage"];

    public async Task<bool> RunAsync() =>
        await ImportAsync() && await MailAsync() && await PauseAsync() && await DebounceAsync();

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!condition())
        {
            await Task.Delay(5, timeout.Token);
        }
    }

    private async Task<bool> ImportAsync()
    {
        await SendAsync("import", "megacorp", Contacts);
        foreach (var tenant in SmallTenants)
        {
            var watch = Stopwatch.StartNew();
            await SendAsync("import", tenant, 1);
            await UntilAsync(() => journal.Count($"imported {tenant}") == 1);
            Console.WriteLine(
                $"fairness: the contact of {tenant} took {watch.ElapsedMilliseconds} ms"
            );
        }

        var large = await BacklogAsync("megacorp");
        Console.WriteLine($"fairness: {large.Waiting} contacts of megacorp still wait");
        return large.Waiting > Contacts / 2;
    }

    private async Task<bool> MailAsync()
    {
        var watch = Stopwatch.StartNew();
        foreach (var tenant in SmallTenants)
        {
            await SendAsync("send", tenant, 10);
        }

        await UntilAsync(() => mail.Accepted >= 30);
        Console.WriteLine(
            $"limit: {mail.Accepted} mails in {watch.ElapsedMilliseconds} ms, {mail.Refused} refused"
        );

        // Without the limit, 30 requests are refused. With it, only those that a stall has delayed.
        return mail is { Accepted: 30, Refused: < 15 };
    }

    private async Task<bool> PauseAsync()
    {
        var bakery = FlowTarget.ForKey("bakery");
        await flow.PauseAsync(bakery);
        await SendAsync("import", "bakery", 5);
        await SendAsync("import", "florist", 5);
        await UntilAsync(() => journal.Count("imported florist") == 6);
        var paused = await BacklogAsync("bakery");
        Console.WriteLine(
            $"pause: {paused.Waiting} contacts of bakery wait, reason: {paused.WaitsFor?.Reason}"
        );

        await flow.ResumeAsync(bakery);
        await UntilAsync(() => journal.Count("imported bakery") == 6);
        Console.WriteLine("pause: all of them ran after the resume");
        return paused is { Waiting: 5, WaitsFor.Reason: WaitReason.Paused };
    }

    private async Task<bool> DebounceAsync()
    {
        var options = new MessageOptions
        {
            FairnessKey = "garage",
            Debounce = new(
                "note-7",
                Quiet: TimeSpan.FromSeconds(2),
                DelayMax: TimeSpan.FromSeconds(30)
            ),
        };
        for (var edit = 1; edit <= 20; edit++)
        {
            await store.EnqueueTextAsync("index", $"edit {edit}", options);
        }

        await UntilAsync(() => journal.Count("indexed edit 20") > 0);
        Console.WriteLine($"debounce: 20 edits, {journal.Count("indexed")} update of the index");
        return journal.Count("indexed") == 1;
    }

    private async Task<BacklogStatus> BacklogAsync(string tenant) =>
        (await flow.ListQueuesAsync("crm"))
            .Single(queue => queue.Function.Function == "import")
            .Keys.Single(key => key.Key == tenant);

    private async Task SendAsync(string function, string tenant, int count)
    {
        foreach (var numbers in Enumerable.Range(1, count).Chunk(1_000))
        {
            var batch = new KvBatch { FairnessKey = tenant };
            Array.ForEach(
                numbers,
                number => batch.Enqueue(function, Encoding.UTF8.GetBytes($"{number}"))
            );
            if (await store.CommitAsync(batch) is { IsCommitted: false } refused)
            {
                throw new InvalidOperationException(refused.Reason);
            }
        }
    }
}
