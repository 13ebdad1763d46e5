using System.Collections.Specialized;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Web;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Splitting;

/// <summary>Starts and reads runs for host code, and for the calls of functions with <c>split</c>.</summary>
internal sealed class NodeSplitRuns(
    Func<string, AppKvStore> stores,
    TimeProvider delays,
    ulong bootId
) : ISplitRuns, IUploadReceiver
{
    private long _lastRun;

    public required NodeShuffle Shuffle { get; init; }

    public required InputStores Inputs { get; init; }

    /// <inheritdoc cref="RunStore.HasEarlierRelease"/>
    public required Func<bool> HasEarlierRelease { get; init; }

    public RunStore StoreOf(DeployedApp app, FunctionManifest function, string? tenant) =>
        new(stores(app.Manifest.Name), app, function, tenant, delays, NextToken)
        {
            HasEarlierRelease = HasEarlierRelease(),
        };

    public async ValueTask<SplitRun> StartAsync(
        string function,
        Stream input,
        string? name = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(input);
        return await StartAsync(function, [SplitInput.FromStream(input)], name, null, ct);
    }

    public async ValueTask<SplitRun> StartAsync(
        string function,
        IReadOnlyList<SplitInput> inputs,
        string? name = null,
        IReadOnlyDictionary<string, string>? parameters = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(inputs);
        ArgumentOutOfRangeException.ThrowIfZero(inputs.Count);
        var query = parameters is null ? null : RunParameters.Encode(parameters);
        var store = await OpenAsync(function, ct);
        var listing = new InputListing(store, Inputs, OpenAsync);
        foreach (var input in inputs)
        {
            await listing.AddAsync(input, ct);
        }

        var options = MessageOptions.Default;
        var starting = listing.HasStreams
            ? new Splitter(store, options).SplitUploadAsync(
                listing.OpenEachAsync(default),
                name,
                query,
                ct
            )
            : new StoredRuns(store, Inputs, options).StartAsync(listing.Stored, name, query, ct);
        return (await starting).ToRun();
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

    /// <summary>Returns the runs that follow a run, in the order of their tenants and names.</summary>
    /// <param name="function">Address of the function.</param>
    /// <param name="after">Name of a run, after its tenant and a slash if it has one. Null for all.</param>
    /// <param name="ct">Cancels the operation.</param>
    public async IAsyncEnumerable<SplitRun> ListAsync(
        string function,
        string? after,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var slash = after?.LastIndexOf('/') ?? -1;
        var afterTenant = slash < 0 ? null : PartitionKeyText.Encode(after![..slash]);
        var found = await FindAsync(function, ct);
        foreach (var tenant in await ListTenantsAsync(found, ct))
        {
            var order = afterTenant is null ? 0 : string.CompareOrdinal(tenant, afterTenant);
            if (order < 0)
            {
                continue;
            }

            var store = StoreOf(found.App, found.Manifest, tenant);
            KvKey? from = null;
            if (after is not null && order == 0)
            {
                var name = after[(slash + 1)..];
                from = KvKey.FromString(SplitKeys.Record(store.Function.Name, name) + '\0');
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
    }

    public async ValueTask<SplitRun> WaitAsync(
        string function,
        string name,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(name);
        CallerContext.Leave();
        return (await RunWaiter.WaitAsync(ReadAsync, expected: null, delays, ct))!.ToRun();

        async ValueTask<RunRecord?> ReadAsync() =>
            (await (await OpenAsync(function, ct)).ReadAsync(name, ct)).Run;
    }

    public async ValueTask<Stream> OpenResultAsync(
        string function,
        string name,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(name);
        var store = await OpenAsync(function, ct);
        return (await store.ReadAsync(name, ct)).Run is { } run
            ? new ResultStream(store.Keys, run)
            : throw new InvocationRefusedException(
                InvocationStatus.NotFound,
                $"'{function}' has no run '{name}', or the run is no longer kept."
            );
    }

    /// <summary>Opens a part that the run shows as failing, as its function receives it.</summary>
    public async ValueTask<Stream> OpenFailingPartAsync(
        string function,
        string name,
        string number,
        CancellationToken ct
    )
    {
        var store = await OpenAsync(function, ct);
        var (run, _) = await store.ReadAsync(name, ct);
        var isNumber = int.TryParse(number, CultureInfo.InvariantCulture, out var wanted);
        var failing = run?.Failing?.Find(one => isNumber && one.Number == wanted);
        if (run is not { IsActive: true } || failing?.PartTask is not { } task)
        {
            throw new InvocationRefusedException(
                InvocationStatus.NotFound,
                $"'{function}' has no active run '{name}' whose failures include the part {number}."
            );
        }

        var part = await PartLoader.LoadAsync(task, Inputs, store.Keys.OpenBlobReadAsync, ct);
        return part.Error is null
            ? new MemoryStream(part.Bytes.ToArray())
            : throw new InvocationRefusedException(InvocationStatus.NotFound, part.Error);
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
        var options = new MessageOptions
        {
            FairnessKey = request.FairnessKey,
            Baggage = request.Baggage,
        };
        try
        {
            var parameters = RunParameters.Encode(query);
            var found = await FindAsync(function, ct);
            var tenant = found.App.Manifest.HasTenants ? CallKey.Of(found, request) : default;
            if (tenant.Rejection is { } denied)
            {
                return denied;
            }

            UploadResponse.CheckWait(found, query["wait"]);
            var store = StoreOf(found.App, found.Manifest, tenant.Key);
            var splitter = new Splitter(store, options);
            var started = await splitter.SplitUploadAsync(
                SourcesOf(request, default),
                query["run"],
                parameters,
                ct
            );
            return await UploadResponse.CreateAsync(store, started, request, query["wait"], ct);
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

    private static async IAsyncEnumerable<InputSource> SourcesOf(
        InvocationRequest request,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var files = request.Files ?? new[] { UploadedFile.Of(request.Payload) }.ToAsyncEnumerable();
        await foreach (var file in files.WithCancellation(ct))
        {
            yield return new(file.Name ?? SplitInput.NameDefault, file.Content)
            {
                ContentType = file.ContentType,
                ContentEncoding = file.ContentEncoding,
            };
        }
    }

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
            { Files: null } when UploadedFile.IsForm(request.Payload.ContentType) =>
                InvocationResult.Fail(
                    InvocationStatus.BadPayload,
                    $"'{request.Function}' takes a form only over HTTP, on a host that has the function. "
                        + "In code, pass the files to ISplitRuns.StartAsync."
                ),
            { Trigger: not TriggerKind.Http } when query["wait"] is UploadResponse.Result =>
                InvocationResult.Fail(
                    InvocationStatus.BadPayload,
                    $"'{request.Function}' returns its result only at its HTTP trigger. Omit 'wait=result'."
                ),
            _ when query["wait"] is not (null or UploadResponse.Result) => InvocationResult.Fail(
                InvocationStatus.BadPayload,
                $"'{request.Function}' cannot wait for '{query["wait"]}'; expected 'cascade' or 'result'."
            ),
            _ => null,
        };

    private async ValueTask<RunStore> OpenAsync(string function, CancellationToken ct)
    {
        var found = await FindAsync(function, ct);
        return StoreOf(found.App, found.Manifest, TenantOf(found));
    }

    /// <summary>Returns the tenant of the calling code. Null if the app has no tenants.</summary>
    private static string? TenantOf(DeployedFunction function) =>
        function.App.Manifest is { HasTenants: true } app
            ? AmbientTenant.As(app.KeyType).Key
                ?? throw new InvocationRefusedException(
                    InvocationStatus.PermissionDenied,
                    $"The runs of '{function.Address}' belong to tenants, but the calling code has no "
                        + "tenant. Call TenantScope.Begin(tenant)."
                )
            : null;

    private async ValueTask<string?[]> ListTenantsAsync(
        DeployedFunction function,
        CancellationToken ct
    )
    {
        if (!function.App.Manifest.HasTenants || !AmbientTenant.Current.IsAcross)
        {
            return [TenantOf(function)];
        }

        var store = stores(function.Address.App);
        await store.GetLayoutsAsync(ct);
        return [.. await TenantDirectory.ListAsync(store.Commits.Engine, [function.App], ct)];
    }

    private async ValueTask<DeployedFunction> FindAsync(string function, CancellationToken ct)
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
            ? found
            : throw new InvocationRefusedException(
                InvocationStatus.NotCallable,
                $"'{address}' has no runs. Name the function that has 'split'."
            );
    }
}
