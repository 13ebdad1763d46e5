using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Hosting;
using Waverless.Functions;
using Waverless.Jobs;
using Waverless.Jobs.Methods;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Tenancy;

namespace Waverless.Testing.JobMethods;

public enum Cover
{
    None,
    Front,
}

public sealed record Book(string Title, List<string> Authors);

/// <summary>Records the runs of jobs.</summary>
public sealed class Runs : ConcurrentQueue<string>
{
    /// <summary>Number of runs that still fail.</summary>
    public int Failures { get; set; }

    public void Add(string run)
    {
        Enqueue(run);
        if (Failures-- > 0)
        {
            throw new IOException("The disk is gone.");
        }
    }
}

public interface IScanner
{
    [Job]
    Task ScanAsync(int library, bool force = false, string? folder = null);

    [Job]
    Task<Book> DescribeAsync(
        Book book,
        (int Page, Cover Cover) place,
        IEnumerable<Guid> ids,
        FunctionContext context,
        [Inject] Runs runs,
        CancellationToken ct,
        int? limit = 5,
        decimal price = 1.25m,
        params string[] tags
    );

    [Job, Retry(Attempts = 3, FirstMs = 3_600_000, LongestMs = 3_600_000)]
    void Flaky(string name);

    [Job, Function("scan_all")]
    Task ScanAsync([Range(1, 9)] int first, int last);

    [Job]
    void SignIn(string user, [Sensitive] string password);
}

public sealed class Scanner(Runs runs, IJobs jobs) : IScanner
{
    public Guid Id { get; } = Guid.NewGuid();

    public Task ScanAsync(int library, bool force = false, string? folder = null)
    {
        runs.Add($"scan {library} {force} {folder}".TrimEnd());
        return Task.CompletedTask;
    }

    public Task<Book> DescribeAsync(
        Book book,
        (int Page, Cover Cover) place,
        IEnumerable<Guid> ids,
        FunctionContext context,
        Runs runs,
        CancellationToken ct,
        int? limit = 5,
        decimal price = 1.25m,
        params string[] tags
    )
    {
        runs.Add(
            FormattableString.Invariant(
                $"{context.Address} {place} {ids.Single()} {ct.CanBeCanceled} {limit} {price} {tags.Length}"
            )
        );
        return Task.FromResult(book);
    }

    public void Flaky(string name) => runs.Add(name);

    public async Task ScanAsync(int first, int last)
    {
        for (var library = first; library <= last; library++)
        {
            await jobs.EnqueueAsync(ScannerJobs.ScanAsync(library));
        }

        await jobs.EnqueueAsync(ShelfJobs.Sort(first));
    }

    public void SignIn(string user, string password) =>
        throw new InvalidOperationException($"{user} has not {password}.");

    [Job]
    public string Identify() => Id.ToString();
}

/// <summary>A class that no host registers.</summary>
public sealed class Cleaner(Runs runs) : IDisposable
{
    [Job]
    public static int Add(int left, int right) => left + right;

    [Job, Timer("1h")]
    public void Sweep(int days = 30) => runs.Add($"sweep {days}");

    public void Dispose() => runs.Add("disposed");
}

/// <summary>A class that hosts register in various ways.</summary>
public sealed class Watcher : BackgroundService, ICloneable
{
    public string Name { get; init; } = "created";

    [Job]
    public string Identify() => Name;

    [Job]
    [FormerMember("count", nameof(days))]
    [FormerMember("verbose")]
    public static int Trim(int days) => days;

    [Job]
    public static Dictionary<string, int> Measure() => new() { ["days"] = 5, ["files"] = 9 };

    [Job]
    public static string Paint(Cover cover, Book? book, FunctionContext context) =>
        $"{cover} {context.GetJobId()}";

    [Job]
    public static Link Loop([Inject] Runs runs)
    {
        runs.Add("loop");
        var link = new Link();
        link.Next = link;
        return link;
    }

    public object Clone() => this;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
}

public sealed class Link
{
    public Link? Next { get; set; }
}

[Functions("library", Json = typeof(ShelfJson))]
public interface IShelf
{
    [Job, PartitionBy("shelf")]
    Task<string?> Sort(int shelf, FunctionContext context);
}

public sealed class Shelf(Runs runs) : IShelf
{
    public Task<string?> Sort(int shelf, FunctionContext context)
    {
        runs.Add($"sort {shelf}");
        return Task.FromResult(context.PartitionKey);
    }
}

public sealed class Billing(Runs runs)
{
    [Job, Timer("1h"), EachTenant]
    public void Remind(FunctionContext context) => runs.Add($"remind {context.PartitionKey}");

    [Job]
    public void Bill(int amount, FunctionContext context) =>
        runs.Add($"bill {amount} {context.PartitionKey}");
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(int))]
internal sealed partial class ShelfJson : JsonSerializerContext;
