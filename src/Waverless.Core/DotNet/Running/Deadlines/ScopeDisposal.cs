using Microsoft.Extensions.DependencyInjection;
using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Disposes the service scope of a run or a step.</summary>
internal static class ScopeDisposal
{
    /// <summary>Time after which the run ends although a service is still being disposed.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Disposes a scope, and closes its connection even if a service throws or hangs.</summary>
    public static ValueTask RunAsync(
        AsyncServiceScope scope,
        ManagedEnvironment environment,
        Invocation call
    )
    {
        var database = environment.HasTransactions ? FindDatabase(scope) : null;
        var disposing = database is null ? scope.DisposeAsync() : DisposeAsync(scope, database);
        return disposing.IsCompleted
            ? disposing
            : WaitAsync(disposing.AsTask(), database, environment, call);
    }

    private static ITransactionScope? FindDatabase(AsyncServiceScope scope)
    {
        try
        {
            return scope.ServiceProvider.GetService<ITransactionScope>();
        }
        catch (ObjectDisposedException)
        {
            // The function has outlived its host.
            return null;
        }
    }

    private static async ValueTask DisposeAsync(AsyncServiceScope scope, ITransactionScope database)
    {
        // Disposing a transaction or a connection would read the same response as that statement, and hang.
        await database.EndStatementAsync();
        try
        {
            await scope.DisposeAsync();
        }
        catch
        {
            // After an exception, the container skips the remaining services.
            await database.DisposeAsync();
            throw;
        }
    }

    private static async ValueTask WaitAsync(
        Task disposing,
        ITransactionScope? database,
        ManagedEnvironment environment,
        Invocation call
    )
    {
        if (await disposing.EndsWithinAsync(Timeout, environment.Time))
        {
            await disposing;
            return;
        }

        disposing.OnFailure(failure =>
            environment.Log.ReleaseFailed(failure, call.Address, call.Id)
        );
        await (database?.DisposeAsync() ?? default);
        throw new TimeoutException(
            $"The DisposeAsync method of a service did not return within {Timeout}. The run has ended "
                + "without waiting for it."
        );
    }
}
