using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Serialization;
using Waverless.Sql;
using Waverless.Transactions;

namespace Waverless.Runtime;

/// <summary>An injected service that finds, at each use, the transaction of the calling code.</summary>
/// <remarks>
/// A run is found through the execution context, so that singletons and nested scopes also join it. The
/// node's own code uses the services that this class wraps.
/// </remarks>
internal abstract class JoinedService(INodeSource node, IWorkOutbox? outbox)
    : WorkSender,
        IHasCatalog,
        IJoiningService
{
    public const string Advice = "To do this separately, call OutsideTransaction() on the service.";

    public const string ConcurrentAdvice =
        "Await the call, or, if the work does not depend on that context, call OutsideTransaction() on the "
        + "service or client, and keep the result.";

    private HostTransactions? _ofScope;
    private IHostTransaction? _chosen;
    private bool _isExplicit;

    /// <summary>The context of the calling function or step. Null if there is none or it ended.</summary>
    public static FunctionContext? Current =>
        InvocationResources.Running is not { Gate.IsClosed: false } running ? null
        : IsTurn(running) ? NestedTransaction.In(running)?.Context
        : running;

    CatalogSnapshot IHasCatalog.Catalog => Commits.Catalog;

    protected CommitPipeline Commits => node.Commits;

    protected NodeReadiness Ready => node.Readiness;

    protected IWorkOutbox? Outbox => outbox;

    /// <summary>The run in which reads take place. Null to read the committed state.</summary>
    protected FunctionContext? Reader => Caller is null ? null : Current;

    /// <summary>The invocation, if the calling code belongs to a transaction that may have ended.</summary>
    private FunctionContext? Caller =>
        !_isExplicit
        && InvocationResources.Running
            is { Host: InvocationHost { Run: { IsAtomic: true } run } } running
        && run.Commits == Commits
        && (!IsTurn(running) || NestedTransaction.In(running) is not null)
            ? running
            : null;

    private bool FindsTransactions => !_isExplicit && outbox is not null;

    // The service can outlive its scope, which then resolves nothing.
    public override WorkSender In(IServiceProvider? scope)
    {
        var copy = (JoinedService)base.In(scope);
        copy._ofScope = scope?.GetService<HostTransactions>();
        copy._ofScope?.Enter();
        return copy;
    }

    public static InvalidOperationException Ended() =>
        new($"The transaction ended before the work was enqueued. {ConcurrentAdvice}");

    public object OutsideIn(IServiceProvider? scope) =>
        ((JoinedService)base.In(scope ?? Scope)).With(null);

    /// <summary>Returns a copy that uses a transaction of host code, or with null no transaction.</summary>
    protected JoinedService With(IHostTransaction? transaction)
    {
        var copy = (JoinedService)MemberwiseClone();
        (copy._chosen, copy._isExplicit) = (transaction, true);
        return copy;
    }

    protected JoinedService Within(DbTransaction transaction)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return With(
            outbox?.Join(transaction)
                ?? throw new InvalidOperationException(
                    "InTransaction needs a host that calls UsePostgres or UseDbContextStorage."
                )
        );
    }

    /// <summary>Keeps ordered messages from overtaking those that this host has in the outbox.</summary>
    protected Task FollowOutboxAsync(
        string app,
        IEnumerable<Message> messages,
        CancellationToken ct
    ) =>
        messages
            .Where(one => one.Options.OrderingKey is not null)
            .Select(one =>
                one.Bind(Commits.Catalog, app, null, Commits.Contexts.TenantContext) with
                {
                    Target = one.Resolve(app),
                }
            )
            .Any(one => outbox!.IsSending(OutboxEntry.OrderOf(one)!))
            ? outbox!.FlushAsync(retries: false, ct)
            : Task.CompletedTask;

    protected static InvocationRun RunOf(FunctionContext context) =>
        ((InvocationHost)context.Host).Run;

    /// <summary>Reads the uncommitted writes of a run, in turn with its other operations.</summary>
    protected static async ValueTask<T> InspectAsync<T>(
        FunctionContext context,
        Func<AtomicBuffer?, T> read
    )
    {
        await context.Gate.WaitAsync(context.Address);
        try
        {
            return read(
                RunOf(context).Transaction is { HasWrites: true } open ? open.Writes : null
            );
        }
        finally
        {
            context.Gate.Leave();
        }
    }

    protected static InvalidOperationException Refusal(FunctionContext? run, string action) =>
        new(
            $"{(run is null ? "Host code" : $"'{run.Address}'")} cannot {action} in its transaction. {Advice}"
        );

    /// <summary>Gives a wrapped service the scope of this service.</summary>
    protected T InScope<T>(T service)
        where T : WorkSender => Scope is null ? service : (T)service.In(Scope);

    /// <summary>Returns whether a change joins a transaction. The run is null for an outbox.</summary>
    /// <exception cref="InvalidOperationException">
    /// The run of the calling code has ended, or host code must not commit the change at once.
    /// </exception>
    protected bool Joins(out FunctionContext? run, bool isSend = true)
    {
        run = Join(Caller);
        if (run is not null || FindForChange() is not null)
        {
            return true;
        }

        if (!_isExplicit)
        {
            HostSendRule.Check(_ofScope, outbox, isSend);
            if (isSend && _ofScope is null)
            {
                outbox?.LastLoneSend = HostTransactions.NextMoment();
            }
        }

        return false;
    }

    /// <summary>Throws in a transaction, for a change that could not be rolled back.</summary>
    protected void RefuseIfJoined(string action, bool isSend = false)
    {
        if (Joins(out var run, isSend))
        {
            throw Refusal(run, action);
        }
    }

    /// <summary>Returns whether the transaction has an uncommitted message that matches.</summary>
    protected async ValueTask<bool> HasPendingAsync(string subject, Func<Message, bool> matches) =>
        Reader is { } run
            ? await InspectAsync(run, writes => writes?.Messages.Any(matches) == true)
            : (await ReadOutboxAsync(subject)).Exists(one => matches(one.Message));

    /// <summary>Returns the uncommitted messages of a subject in the transaction of host code.</summary>
    protected async ValueTask<List<OutboxEntry>> ReadOutboxAsync(string subject) =>
        outbox is not null
        && (HostTransactions.OfSave is not null || outbox.IsSending(subject))
        && FindForRead() is { } open
            ? await open.ReadAsync(outbox, subject)
            : [];

    /// <summary>Adds the messages of a batch to the transaction that <see cref="Joins"/> found.</summary>
    protected async ValueTask SendAsync(
        FunctionContext? run,
        string app,
        KvBatch batch,
        CancellationToken ct
    )
    {
        ct.ThrowIfCancellationRequested();
        LossPolicy.RefuseStale.Report(batch.Loss);
        var messages = batch
            .MessagesWith(batch.FairnessKey)
            .Select(message => message with { Target = message.Resolve(app) })
            .ToList();
        if (run is not null)
        {
            var resolved = new KvBatch();
            messages.ForEach(resolved.Add);
            await run.CommitAsync(resolved);
            return;
        }

        var context = Commits.Contexts.OfHost(Scope);
        await Commits.OpenAsync(Ready, app, ct);
        using var streams = new SentStreams { IsInMemory = true };
        foreach (var message in messages)
        {
            await streams.ReceiveAsync(Commits.Catalog, app, message, ct);
        }

        var entries = messages.ConvertAll(message => new OutboxEntry(
            app,
            message.Bind(Commits.Catalog, app, inherited: null, context) with
            {
                Sender = new(context),
            }
        ));
        if (
            entries
                .Select(one => Commits.Check(app, one.Message))
                .FirstOrDefault(one => one is not null) is
            { } refused
        )
        {
            throw new KvWriteException(refused);
        }

        var open = FindForChange() ?? throw Ended();
        var contexts = Array.FindAll(
            HostTransactions.ContextsOf(_ofScope),
            one => one.Identity?.Equals(open.Identity) == true
        );
        await open.AddAsync(outbox!, entries, ct);

        // A refused send must not affect the commit.
        Array.ForEach(contexts, one => one.RequireSave());
    }

    /// <exception cref="InvalidOperationException">Other code has begun the open transaction.</exception>
    private IHostTransaction? FindForChange()
    {
        if (!FindsTransactions)
        {
            return _chosen;
        }

        var open = HostTransactions.FindOpen(_ofScope);
        return open is null || HostTransactions.IsInside(open)
            ? open
            : throw new InvalidOperationException(
                $"'{open.Name}' has a transaction or save that another task has begun, or an async method "
                    + "that has returned. To join it, begin it in the calling method or in one of its "
                    + "callers, or name it with InTransaction(transaction). A helper that keeps it in a "
                    + "field must not be async: 'Task BeginAsync() { _transaction = "
                    + "db.Database.BeginTransaction(); return Task.CompletedTask; }'. "
                    + Advice
            );
    }

    private IHostTransaction? FindForRead()
    {
        if (!FindsTransactions)
        {
            return _chosen;
        }

        return HostTransactions.FindOpen(_ofScope) is { } open && HostTransactions.IsInside(open)
            ? open
            : null;
    }

    /// <summary>Returns the run that receives a change, or null.</summary>
    /// <param name="caller">The invocation if the calling code belongs to a transaction, or null.</param>
    private static FunctionContext? Join(FunctionContext? caller)
    {
        if (caller is null)
        {
            return InvocationResources.Running is { Call.IsDryRun: true, Gate.IsClosed: false } dry
                ? throw CommitPreview.Forbidden(
                    dry.Address,
                    "makes a change outside its transaction"
                )
                : null;
        }

        var run =
            Current
            ?? throw new InvalidOperationException(
                $"A task of '{caller.Address}' made a change after the transaction had ended. "
                    + $"Await the task. {Advice}"
            );
        run.Resources.IsJoined = true;
        return run;
    }

    private static bool IsTurn(FunctionContext context) =>
        context.Call is { Function.IsWorkflow: true, Event: not null };
}
