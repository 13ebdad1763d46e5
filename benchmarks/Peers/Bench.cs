using System.Diagnostics;
using System.Globalization;
using System.Runtime;

public sealed record Deposit(int Amount);

/// <summary>What a product has to do. A method that is not overridden is reported as "-".</summary>
public abstract class Product
{
    /// <summary>
    /// Starts hop 0. Hops 0 to 99 store one item and send the next hop. Hop 100 calls Bench.Handled.
    /// </summary>
    public virtual Task StartChainAsync(int run) => throw new NotSupportedException();

    /// <summary>Stores a message. Its handler stores one item and calls Bench.Handled.</summary>
    public virtual Task SendAsync(int run, int n) => throw new NotSupportedException();

    /// <summary>The same, with a row of the table own_rows, committed with the completion.</summary>
    public virtual Task SendSqlAsync(int run, int n) => throw new NotSupportedException();

    /// <summary>The same, for a handler that queues its statement in an ISqlQueue.</summary>
    public virtual Task SendQueuedAsync(int run, int n) => throw new NotSupportedException();

    /// <summary>The same, for a handler whose messages can share a transaction.</summary>
    public virtual Task SendSharedAsync(int run, int n) => throw new NotSupportedException();

    public virtual Task<long> CountItemsAsync(int run) => CountRowsAsync(run);

    public virtual Task<long> CountRowsAsync(int run) => throw new NotSupportedException();

    /// <summary>Runs a workflow whose steps each add 1, and returns its stored result.</summary>
    public virtual Task<int> StepsAsync(int steps) => throw new NotSupportedException();

    /// <summary>Fan-out whose branches run inside the workflow.</summary>
    public virtual Task<int> FanOutAsync(int branches) => throw new NotSupportedException();

    /// <summary>Fan-out whose branches are separate handlers or activities.</summary>
    public virtual Task<int> FanOutCallsAsync(int branches) => throw new NotSupportedException();

    /// <summary>Creates the accounts 0 to count - 1, which POST /accounts/{id} changes.</summary>
    public virtual Task SeedAsync(int count) => throw new NotSupportedException();

    public virtual Task<long> SumAsync() => throw new NotSupportedException();
}

/// <summary>The load and the checks, the same for all products: POST /bench/{row}?n=.</summary>
public static class Bench
{
    public const int Hops = 100;
    public const int Accounts = 10_000;
    private const int Producers = 64;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(Number("BENCH_LIMIT", 40));
    private static int _run;
    private static long _left;
    private static long _notified;
    private static long _sumBefore;
    private static TaskCompletionSource _done = new();

    public static string Database =>
        Environment.GetEnvironmentVariable("BENCH_DB") ?? "Host=127.0.0.1;Port=1";

    public static int Number(string name, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), out var n) ? n : otherwise;

    public static void Handled(int run)
    {
        if (run == _run && Interlocked.Decrement(ref _left) == 0)
            _done.TrySetResult();
    }

    /// <summary>Called by the handler of the message that POST /accounts/{id} sends.</summary>
    public static void Notified() => Interlocked.Increment(ref _notified);

    public static void MapBench(this WebApplication app, Func<Product> create)
    {
        var product = new Lazy<Product>(create);
        app.MapPost(
            "/bench/{row}",
            async (string row, int n) =>
            {
                try
                {
                    var value = await RunAsync(product.Value, row, n).WaitAsync(Limit);
                    return value.ToString("F3", CultureInfo.InvariantCulture);
                }
                catch (NotSupportedException e)
                    when (e.Message == new NotSupportedException().Message)
                {
                    return "-";
                }
                catch (Exception e)
                {
                    app.Logger.LogError(e, "{Row} failed", row);
                    return $"FAILED:{e.GetType().Name}";
                }
            }
        );
    }

    private static Task<double> RunAsync(Product p, string row, int n) =>
        row switch
        {
            "chain" => MedianAsync(n, () => ChainAsync(p)),
            "messages" => MessagesAsync(n, p.SendAsync, p.CountItemsAsync),
            "sql" => MessagesAsync(n, p.SendSqlAsync, p.CountRowsAsync),
            "queued" => MessagesAsync(n, p.SendQueuedAsync, p.CountRowsAsync),
            "shared" => MessagesAsync(n, p.SendSharedAsync, p.CountRowsAsync),
#if BROKER
            "broker" => MessagesAsync(n, Broker.Client.SendAsync, p.CountItemsAsync),
#endif
            "flow" => MedianAsync(n, () => TimeAsync(() => p.StepsAsync(10), 10)),
            "flows" => FlowsAsync(p, n),
            "long" => TimeAsync(() => p.StepsAsync(n), n),
            "fan" => TimeAsync(() => p.FanOutAsync(n), n),
            "calls" => TimeAsync(() => p.FanOutCallsAsync(n), n),
            "compiled" => Task.FromResult<double>(JitInfo.GetCompiledMethodCount()),
            "seed" => SeedAsync(p, n),
            "mark" => MarkAsync(p),
            "drain" => DrainAsync(p, n),
            _ => throw new ArgumentException(row),
        };

    private static int Begin(long expected)
    {
        (_left, _done) = (expected, new(TaskCreationOptions.RunContinuationsAsynchronously));
        return _run = _run == 0 ? Random.Shared.Next(1, 1 << 30) : _run + 1;
    }

    private static void Check(long actual, long expected)
    {
        if (actual != expected)
            throw new InvalidDataException($"{actual} instead of {expected}");
    }

    private static async Task<double> MedianAsync(int n, Func<Task<double>> one)
    {
        var times = new List<double>();
        while (times.Count < n)
            times.Add(await one());
        return times.Order().ElementAt(n / 2);
    }

    private static async Task<double> TimeAsync(Func<Task<int>> work, int expected)
    {
        var clock = Stopwatch.StartNew();
        Check(await work(), expected);
        return clock.Elapsed.TotalMilliseconds;
    }

    private static async Task<double> ChainAsync(Product p)
    {
        var run = Begin(1);
        var clock = Stopwatch.StartNew();
        await p.StartChainAsync(run);
        await _done.Task;
        var time = clock.Elapsed.TotalMilliseconds;
        Check(await p.CountItemsAsync(run), Hops);
        return time;
    }

    private static Task ProduceAsync(int n, Func<int, Task> one) =>
        Parallel.ForAsync(
            0,
            n,
            new ParallelOptions { MaxDegreeOfParallelism = Producers },
            async (i, _) => await one(i)
        );

    // The clock stops when the first count that finds all n committed items begins.
    private static async Task<double> MessagesAsync(
        int n,
        Func<int, int, Task> send,
        Func<int, Task<long>> count
    )
    {
        var run = Begin(n);
        var clock = Stopwatch.StartNew();
        await ProduceAsync(n, i => send(run, i));
        await _done.Task;
        while (clock.Elapsed < Limit)
        {
            await Task.Delay(1);
            var seconds = clock.Elapsed.TotalSeconds;
            if (await count(run) is var found && found >= n)
            {
                Check(found, n);
                return n / seconds;
            }
        }

        throw new TimeoutException();
    }

    private static async Task<double> FlowsAsync(Product p, int n)
    {
        var clock = Stopwatch.StartNew();
        await ProduceAsync(n, async _ => Check(await p.StepsAsync(10), 10));
        return n / clock.Elapsed.TotalSeconds;
    }

    private static async Task<double> SeedAsync(Product p, int n)
    {
        await p.SeedAsync(n);
        return n;
    }

    private static async Task<double> MarkAsync(Product p)
    {
        _sumBefore = await p.SumAsync();
        _notified = 0;
        return _sumBefore;
    }

    // Returns the milliseconds until the messages of all answered requests were handled. Then checks
    // that each deposit counts once. Up to 64 more may have committed when the client stopped.
    private static async Task<double> DrainAsync(Product p, int answered)
    {
        var clock = Stopwatch.StartNew();
        while (Interlocked.Read(ref _notified) < answered && clock.Elapsed < Limit)
            await Task.Delay(2);
        var time = clock.Elapsed.TotalMilliseconds;
        var (added, earlier) = (-1L, -1L);
        do
        {
            await Task.Delay(100);
            (earlier, added) = (added, await p.SumAsync() - _sumBefore);
        } while (
            (added != earlier || added != Interlocked.Read(ref _notified))
            && clock.Elapsed.TotalMilliseconds < time + 5000
        );
        Check(_notified, added);
        Check(added, Math.Clamp(added, answered, answered + Producers));
        return time;
    }
}
