using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Sql;

namespace Waverless.Runtime;

/// <summary>The database contexts of a service scope, and those of the calling code. Thread-safe.</summary>
internal sealed class HostTransactions
{
    private static readonly AsyncLocal<Calling?> Entered = new();
    private static readonly AsyncLocal<Foreign?> ForeignSave = new();
    private static long s_moment;

    private readonly Lock _gate = new();
    private volatile Source[] _sources = [];

    // The execution context does not carry a transaction out of the async method that has begun it.
    private volatile Source[] _begun = [];
    private volatile (object Connection, Foreign Transaction)[] _foreign = [];

    /// <summary>The context whose save interceptor is the calling code.</summary>
    public static IHostContext? OfSave
    {
        get =>
            Current is { Saving: { } context } calling
            && calling.Interception == context.InterceptionNumber
                ? context
                : null;
        set =>
            Entered.Value = Alive() with
            {
                Saving = value,
                Interception = value?.InterceptionNumber ?? 0,
            };
    }

    private static HostTransactions? OfRequest =>
        AmbientContext.Current?.Sender is { InvocationId: 0 } sender
            ? sender.Scope()?.GetService<HostTransactions>()
            : null;

    // A function does not inherit the contexts of its caller.
    private static Calling? Current =>
        Entered.Value is { } one && one.Run == InvocationResources.Running ? one : null;

    /// <summary>Whether the calling code can have a context, apart from those of its request.</summary>
    public static bool IsEntered => Entered.Value is not null;

    /// <summary>Returns a number that orders sends and the beginnings of transactions.</summary>
    public static long NextMoment() => Interlocked.Increment(ref s_moment);

    /// <summary>Gives a context to the calling asynchronous method and to the code that it calls.</summary>
    public static void OnCreated(Source context)
    {
        var alive = Alive();
        Entered.Value = alive with { Created = [.. alive.Created, context] };
    }

    /// <summary>Like <see cref="OnCreated"/>, but only while it has a transaction.</summary>
    public static void Enclose(Source context)
    {
        var alive = Alive();
        Entered.Value = alive with { Enclosing = [.. alive.Enclosing, context] };
    }

    /// <summary>Records a new transaction in the request and in the last scope of the calling code.</summary>
    public static void OnBeginning(Source transaction)
    {
        foreach (var scope in (HostTransactions?[])[Current?.Scope, OfRequest])
        {
            if (scope is not null)
            {
                lock (scope._gate)
                {
                    scope._begun = [.. Alive(scope._begun), transaction];
                }
            }
        }
    }

    /// <summary>Marks the calling code as a part of a save that cannot be joined.</summary>
    public static void OnForeignSave(Foreign save) => ForeignSave.Value = save;

    /// <summary>Gives the calling asynchronous method a context that cannot be joined.</summary>
    public static void EncloseForeign(ForeignContext context)
    {
        if (Current?.Foreign.Contains(context) != true)
        {
            var alive = Alive();
            Entered.Value = alive with { Foreign = [.. alive.Foreign, context] };
        }
    }

    /// <summary>Records a transaction that cannot be joined, in its scope or else in the caller's.</summary>
    public static void OnForeignTransaction(
        HostTransactions? scope,
        object connection,
        Foreign transaction
    )
    {
        if (OwnerOf(scope) is { } owner)
        {
            lock (owner._gate)
            {
                owner._foreign =
                [
                    .. owner._foreign.Where(one =>
                        one.Connection != connection && one.Transaction.IsOpen()
                    ),
                    (connection, transaction),
                ];
            }
        }
    }

    /// <summary>Returns the name of a context whose save or transaction cannot be joined, or null.</summary>
    public static string? FindForeign(HostTransactions? scope) =>
        ForeignSave.Value is { } save && save.IsOpen()
            ? save.Name
            : Array
                .Find(OwnerOf(scope)?._foreign ?? [], one => one.Transaction.IsOpen())
                .Transaction?.Name
                ?? Current
                    ?.Foreign.Select(one => one.FindOpen())
                    .FirstOrDefault(name => name is not null);

    /// <summary>Returns whether any code of a scope or of the request has an open transaction.</summary>
    public static bool HasBegun(HostTransactions? scope) =>
        Array.Exists(Find(scope?._begun, OfRequest?._begun), one => one.HasTransaction);

    /// <summary>Returns the contexts of the calling code, or else those of enclosing transactions.</summary>
    /// <param name="scope">The contexts of the service's scope. Null for a singleton.</param>
    public static IHostContext[] ContextsOf(HostTransactions? scope)
    {
        var calling = Current;
        if (OfSave is { IsIntercepting: true } saving)
        {
            return [saving];
        }

        if (Find(scope?._sources, calling?.Created) is [_, ..] own)
        {
            return own;
        }

        return [.. Find(calling?.Enclosing, OfRequest?._sources).Where(one => one.HasTransaction)];
    }

    /// <exception cref="InvalidOperationException">Several transactions are open.</exception>
    public static IHostContext? FindOpen(HostTransactions? scope)
    {
        IHostContext? open = null;
        foreach (var one in ContextsOf(scope))
        {
            if (one.Identity is { } identity && !identity.Equals((open ??= one).Identity))
            {
                throw new InvalidOperationException(
                    "The calling code has several open transactions. Select one with "
                        + "InTransaction(transaction), or call OutsideTransaction() on the service."
                );
            }
        }

        return open;
    }

    /// <summary>Returns whether the calling code runs inside a context's open transaction or save.</summary>
    /// <remarks>
    /// The caller of an async method has the same execution context as the tasks that the caller has started
    /// earlier. A transaction therefore cannot belong to the callers of the method that has begun it.
    /// </remarks>
    public static bool IsInside(IHostContext open) =>
        open.HasTransactionOfSave
        || (OfSave == open && open.IsIntercepting)
        || (
            open.Identity is System.Transactions.Transaction ambient
            && ambient == System.Transactions.Transaction.Current
        )
        || Array.Exists(
            Current?.Enclosing ?? [],
            one => one.HasBegun && one.IsAlive() && Equals(Find(one)?.Identity, open.Identity)
        );

    /// <summary>Returns every context of a scope, of the request and of the calling code.</summary>
    public static Source[] AllOf(HostTransactions? scope) =>
        [
            .. new[] { scope?._sources, OfRequest?._sources, Current?.Created, Current?.Enclosing }
                .SelectMany(Alive)
                .Distinct(),
        ];

    /// <summary>Returns the error for a context that a send could not inspect.</summary>
    public static InvalidOperationException Unreadable(string context, Exception cause) =>
        new(
            $"The work was not enqueued, because {context} could not be inspected: {cause.Message} "
                + $"Another task may be using the context. {JoinedService.ConcurrentAdvice}",
            cause
        );

    /// <summary>Makes this scope that of the calling asynchronous method.</summary>
    public void Enter()
    {
        if (Current?.Scope != this)
        {
            Entered.Value = Alive() with { Scope = this };
        }
    }

    public void Add(Source context)
    {
        lock (_gate)
        {
            _sources = [.. _sources, context];
        }
    }

    private static HostTransactions? OwnerOf(HostTransactions? scope) =>
        scope ?? Current?.Scope ?? OfRequest;

    private static IHostContext[] Find(Source[]? first, Source[]? second) =>
        [.. Alive(first).Concat(Alive(second)).Select(Find).OfType<IHostContext>()];

    private static IHostContext? Find(Source source)
    {
        try
        {
            return source.Find();
        }
        catch (InvalidOperationException failure)
        {
            throw Unreadable("a DbContext", failure);
        }
    }

    private static Source[] Alive(Source[]? sources) =>
        [.. (sources ?? []).Where(one => one.IsAlive())];

    private static Calling Alive() =>
        new(
            InvocationResources.Running,
            Alive(Current?.Created),
            Alive(Current?.Enclosing),
            OfSave,
            Current?.Interception ?? 0,
            Current?.Scope,
            [.. (Current?.Foreign ?? []).Where(one => one.IsAlive())]
        );

    /// <summary>A context that may not have configured itself yet.</summary>
    /// <param name="IsAlive">Returns whether the context still counts, without configuring it.</param>
    /// <param name="Find">Returns null if the context has no relational provider.</param>
    internal sealed record Source(Func<bool> IsAlive, Func<IHostContext?> Find)
    {
        /// <summary>Whether the code that has this source has begun the context's transaction.</summary>
        public bool HasBegun { get; init; }
    }

    /// <summary>A save or transaction of a context that is not registered for Waverless.</summary>
    internal sealed record Foreign(string Name, Func<bool> IsOpen);

    /// <summary>One use of a context that is not registered for Waverless, and belongs to no scope.</summary>
    internal sealed class ForeignContext(Func<bool> isAlive)
    {
        /// <summary>Null until the context begins a transaction.</summary>
        public Foreign? Last { get; set; }

        public bool IsAlive() => isAlive();

        /// <summary>Returns the name of the context while it has a transaction, and otherwise null.</summary>
        public string? FindOpen() =>
            Last is { } last && IsAlive() && last.IsOpen() ? last.Name : null;
    }

    private sealed record Calling(
        object? Run,
        Source[] Created,
        Source[] Enclosing,
        IHostContext? Saving,
        long Interception,
        HostTransactions? Scope,
        ForeignContext[] Foreign
    );
}
