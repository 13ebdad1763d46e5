using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Sql;

namespace Waverless.Runtime;

/// <summary>The state of the code that starts a unit of work, read before the first run.</summary>
internal sealed class UnitCaller
{
    public const string Advice =
        "Take the context, or the service that uses it, as a parameter of the delegate, as in "
        + "RunAsync((Payments payments) => payments.PayAsync(id)).";

    private readonly CultureInfo _formats = CultureInfo.CurrentCulture;
    private readonly CultureInfo _texts = CultureInfo.CurrentUICulture;
    private readonly HostTransactions?[] _scopes;
    private readonly HostTransactions.Source[] _contexts;

    /// <param name="scope">The contexts of the service's scope. Null for a singleton.</param>
    /// <exception cref="InvalidOperationException">The code has changes that cannot join.</exception>
    public UnitCaller(HostTransactions? scope)
    {
        _scopes = [scope, AmbientContext.Current?.Sender?.Scope()?.GetService<HostTransactions>()];
        _contexts = HostTransactions.AllOf(scope);
        if (
            System.Transactions.Transaction.Current is not null
            || HostTransactions.OfSave is { IsIntercepting: true }
            || HostTransactions.HasBegun(scope)
            || HostTransactions.FindForeign(scope) is not null
            || Any(context => context.HasTransaction)
        )
        {
            throw new InvalidOperationException(
                "A unit of work cannot begin in a database transaction, a save or a TransactionScope, "
                    + "because the two would commit separately. Move that code into the unit of work."
            );
        }

        DemandSaved();
    }

    public bool IsAcrossTenants { get; } = AmbientTenant.Current.IsAcross;

    /// <summary>Returns whether a service scope belongs to the caller, and so outlives each run.</summary>
    public bool Owns(IServiceProvider scope) =>
        scope.GetService<HostTransactions>() is { } contexts && _scopes.Contains(contexts);

    /// <summary>Restores customized cultures, of which a run inherits only the names.</summary>
    public void ApplyCulture() =>
        (CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture) = (_formats, _texts);

    public void DemandSaved()
    {
        if (Any(context => context.HasUnsavedChanges))
        {
            throw new InvalidOperationException(
                "A DbContext from outside the unit of work has unsaved changes, which the unit cannot "
                    + $"commit. Save earlier changes before the unit begins. {Advice}"
            );
        }
    }

    // A context can be disposed, or return to its pool, while the unit runs.
    private bool Any(Predicate<IHostContext> matches) =>
        Array.Exists(
            _contexts,
            source => source.IsAlive() && source.Find() is { } context && matches(context)
        );
}
