using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Simulation.Clusters;

/// <summary>
/// An app that counts its own effects. A call writes an item to the account of its partition and
/// sends a message to another partition. The item and the message each trigger a function. All
/// versions behave the same.
/// </summary>
internal static class LedgerApp
{
    public const string Name = "ledger";
    public const int Accounts = 6;
    public const int ConcurrencyMax = 4;

    private const int Partitions = 8;

    private static readonly TimeSpan MailTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Creates a version.</summary>
    /// <param name="version">Number of the version.</param>
    /// <param name="probe">Records invocations.</param>
    /// <param name="away">
    /// Nodes to which the triggered functions are restricted. Empty for no restriction.
    /// </param>
    public static TestApp Version(int version, LedgerProbe probe, params int[] away)
    {
        var app = new TestApp(Name) { Partitions = Partitions };
        app.Answers(
            "add",
            f =>
                f.Rpc()
                    .Concurrency(ConcurrencyMax)
                    .Queue(100)
                    .Reads("item_{}_{}")
                    .Writes("item_{}_{}")
                    .Reads("sum_{}")
                    .Writes("sum_{}")
                    .Reads("version-" + version.ToString(CultureInfo.InvariantCulture))
                    .Sends("ledger/mail"),
            call => AddAsync(call, probe)
        );
        app.Function(
            "seen",
            f => f.Reads("item_{}_{}").OnSet("item_{}_{}").Reads("seen_{}_{}").Writes("seen_{}_{}"),
            SeeAsync
        );
        app.Function(
            "mail",
            f => f.OnMessage().Reads("mail_{}_{}").Writes("mail_{}_{}").Timeout(MailTimeout),
            async call =>
            {
                if (away.Length > 0 && call.Text.EndsWith('0'))
                {
                    await probe.OutliveAsync(MailTimeout);
                }

                await CountAsync(call, "mail_" + call.Text);
            }
        );
        if (away.Length > 0)
        {
            // Most triggered functions then run on another node than the one that owns the event.
            var affinity = new FunctionAffinity { NodeIds = [.. away] };
            app.On("mail", affinity).On("seen", affinity);
        }

        return app;
    }

    /// <summary>Returns the account that gets the message about an item.</summary>
    public static int OtherOf(int account, int item) => (account + 1 + (item % 3)) % Accounts;

    private static async ValueTask<InvocationResult> AddAsync(ScriptCall call, LedgerProbe probe)
    {
        var numbers = call.Text.Split('_').Select(int.Parse).ToArray();
        var (account, item) = (numbers[0], numbers[1]);
        using var inside = await probe.EnterAsync(call);
        var batch = new KvBatch();
        await AddOneAsync(call, batch, $"item_{account}_{item}");
        await AddOneAsync(call, batch, $"sum_{account}");
        probe.Added.Add(item);
        var other = OtherOf(account, item);
        batch.Enqueue(
            "ledger/mail",
            Encoding.UTF8.GetBytes($"{other}_{item}"),
            new MessageOptions { PartitionKey = other.ToString(CultureInfo.InvariantCulture) }
        );
        await call.CommitAsync(batch);
        return InvocationResult.Completed(Encoding.UTF8.GetBytes("added"));
    }

    private static async Task SeeAsync(ScriptCall call)
    {
        // On another node, this value comes from the event, and must match the data that is read
        // later.
        if (await call.GetAsync(call.Text) is null)
        {
            throw new InvalidOperationException($"'{call.Text}' was written and is not there.");
        }

        await CountAsync(call, "seen" + call.Text["item".Length..]);
    }

    private static async Task CountAsync(ScriptCall call, string key)
    {
        var batch = new KvBatch();
        await AddOneAsync(call, batch, key);
        await call.CommitAsync(batch);
    }

    private static async Task AddOneAsync(ScriptCall call, KvBatch batch, string key)
    {
        var before = int.Parse(await call.GetAsync(key) ?? "0", CultureInfo.InvariantCulture);
        var after = (before + 1).ToString(CultureInfo.InvariantCulture);
        batch.Set(key, Encoding.UTF8.GetBytes(after));
    }
}
