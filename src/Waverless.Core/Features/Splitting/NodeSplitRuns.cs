using System.Collections.Specialized;
using System.Globalization;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Web;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Starts and reads runs for host code, and for the calls of functions with <c>split</c>.</summary>
internal sealed class NodeSplitRuns(
    Func<string, AppKvStore> stores,
    TimeProvider delays,
    ulong bootId
) : ISplitRuns, IUploadReceiver
{
    private static readonly Backoff PollDelays = new(
        TimeSpan.FromMilliseconds(10),
        TimeSpan.FromMilliseconds(250)
    );

    private long _lastRun;

    public RunStore StoreOf(AppManifest app, FunctionManifest function) =>
        new(stores(app.Name), app, function, delays, NextToken);

    public async ValueTask<SplitRun> StartAsync(
        string function,
        Stream input,
        string? name = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(input);
        var splitter = new Splitter(await OpenAsync(function, ct), MessageOptions.Default);
        return (await splitter.SplitUploadAsync(input, name, ct)).ToRun();
    }

    public async ValueTask<SplitRun?> GetAsync(
        string function,
        string name,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(name);
        var store = await OpenAsync(function, ct);
        return (await store.ReadAsync(name, ct)).Run?.ToRun();
    }

    public IAsyncEnumerable<SplitRun> ListAsync(string function, CancellationToken ct = default) =>
        ListAsync(function, after: null, ct);

    /// <summary>Returns the runs whose names follow a name, or all runs if the name is null.</summary>
    public async IAsyncEnumerable<SplitRun> ListAsync(
        string function,
        string? after,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var store = await OpenAsync(function, ct);
        KvKey? from = null;
        if (after is not null)
        {
            from = KvKey.FromString(SplitKeys.Record(store.Function.Name, after) + '\0');
        }

        do
        {
            var page = await store.ScanAsync(from, ct);
            foreach (var entry in page.Entries)
            {
                yield return RunRecord.Decode(entry.Value.Span).ToRun();
            }

            from = page.Next;
        } while (from is not null);
    }

    public async ValueTask<SplitRun> WaitAsync(
        string function,
        string name,
        CancellationToken ct = default
    )
    {
        var poll = new Poll(delays, PollDelays);
        return (await poll.RepeatAsync(TryGetAsync, run => run is { HasEnded: true }, ct))!;

        async ValueTask<SplitRun?> TryGetAsync()
        {
            try
            {
                return await GetAsync(function, name, ct);
            }
            catch (InvocationRefusedException refused)
                when (refused.Status is InvocationStatus.Unavailable or InvocationStatus.NodeLost)
            {
                return null;
            }
        }
    }

    public async ValueTask<bool> CancelAsync(
        string function,
        string name,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(name);
        var store = await OpenAsync(function, ct);
        if ((await store.ReadAsync(name, ct)).Run is not { IsActive: true } run)
        {
            return false;
        }

        await store.SendAsync(new(RunMessageKind.Cancel, run.Id), options: null, ct);
        return true;
    }

    public async ValueTask<InvocationResult> ReceiveAsync(
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var query = HttpUtility.ParseQueryString(request.HttpHead?.Query ?? "");
        if (FindUnsupported(request, query) is { } rejection)
        {
            return rejection;
        }

        var function = request.Function.ToString();
        var name = query["run"];
        var options = new MessageOptions
        {
            FairnessKey = request.FairnessKey,
            Baggage = request.Baggage,
        };
        var reader = request.Payload.Reader ?? PipeReader.Create(request.Payload.Bytes);
        try
        {
            var splitter = new Splitter(await OpenAsync(function, ct), options);
            var started = await splitter.SplitUploadAsync(
                reader.AsStream(leaveOpen: true),
                name,
                ct
            );
            var run = request.WaitForCascade
                ? await WaitAsync(function, started.Id.Name, ct)
                : started.ToRun();
            var json = JsonSerializer.SerializeToUtf8Bytes(run, SplitJson.Default.SplitRun);
            return InvocationResult.Completed(json, "application/json") with
            {
                Head = new(HttpStatusOf(run), []),
            };
        }
        catch (InvocationRefusedException refused)
        {
            return InvocationResult.Fail(refused.Status, $"'{function}': {refused.Message}");
        }
        catch (OperationCanceledException)
        {
            return CallRejection.Cancelled(request.Function);
        }
        catch (Exception cut) when (cut is IOException or InvalidDataException)
        {
            return InvocationResult.Fail(
                InvocationStatus.BadPayload,
                $"'{function}': The input was cut: {cut.Message}"
            );
        }
    }

    private string NextToken() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{bootId:x}-{Interlocked.Increment(ref _lastRun)}"
        );

    private static int HttpStatusOf(SplitRun run) =>
        run.State switch
        {
            SplitRunState.Succeeded => 200,
            SplitRunState.Cancelled => 409,
            SplitRunState.Failed => 500,
            _ => 202,
        };

    private static InvocationResult? FindUnsupported(
        InvocationRequest request,
        NameValueCollection query
    ) =>
        request switch
        {
            { IdempotencyKey: not null } => InvocationResult.Fail(
                InvocationStatus.IdempotencyKeyRefused,
                $"'{request.Function}' splits its input, and takes no idempotency key. Name the run instead."
            ),
            { Filter: not null } => InvocationResult.Fail(
                InvocationStatus.NotCallable,
                $"'{request.Function}' splits its input, so its endpoint filters cannot run. Use an "
                    + "authorization policy, or call ISplitRuns.StartAsync from an endpoint of the host."
            ),
            { Payload.ContentType: { } type }
                when type.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) =>
                InvocationResult.Fail(
                    InvocationStatus.BadPayload,
                    $"'{request.Function}' splits its input, and takes no form. Send the file as the body."
                ),
            _ when query.AllKeys.Any(name => name is not ("run" or "wait")) =>
                InvocationResult.Fail(
                    InvocationStatus.BadPayload,
                    $"'{request.Function}' splits its input, and its parts get no query parameters; expected "
                        + "only 'run' and 'wait'. Let the function read its settings from a key."
                ),
            _ => null,
        };

    private async ValueTask<RunStore> OpenAsync(string function, CancellationToken ct)
    {
        CallerContext.Leave();
        var address = FunctionAddress.Parse(function);
        var store = stores(address.App);
        await store.Ready.EnsureOpen().OrCancelledAsync(ct);
        var catalog = store.Commits.Catalog;
        if (!catalog.TryFind(address.App, address.Function, out var found))
        {
            throw new InvocationRefusedException(
                InvocationStatus.NotFound,
                CallRejection.NotFound(catalog, address).Error!
            );
        }

        return found.Manifest.Split is not null
            ? StoreOf(found.App.Manifest, found.Manifest)
            : throw new InvocationRefusedException(
                InvocationStatus.NotCallable,
                $"'{address}' has no runs. Name the function that has 'split'."
            );
    }
}
