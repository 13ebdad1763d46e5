using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Waverless.EntityFrameworkCore.Registration;
using Waverless.Runtime;

namespace Waverless.EntityFrameworkCore;

/// <summary>Creates contexts that join the calling function, or that the senders of host code find.</summary>
internal sealed class JoiningFactory<TContext>(
    IDbContextFactory<TContext> inner,
    ContextJoiner<TContext> joiner
) : IDbContextFactory<TContext>
    where TContext : DbContext
{
    public IDbContextFactory<TContext> Inner => inner;

    public TContext CreateDbContext()
    {
        if (SeparateWrites.Run is { } run)
        {
            // A pool would pass the function's connection on to other code.
            return joiner.CreateJoined(
                run.Services,
                inner is PooledDbContextFactory<TContext>
                    ? () => joiner.Activator.Create(run.Services)
                    : inner.CreateDbContext
            );
        }

        var context = inner.CreateDbContext();
        HostTransactions.OnCreated(HostContexts.SourceOf(context));
        return context;
    }
}

/// <summary>Creates contexts that have their own connection, also in a function.</summary>
internal sealed class SeparateFactory<TContext>(IDbContextFactory<TContext> inner)
    : IDbContextFactory<TContext>
    where TContext : DbContext
{
    public TContext CreateDbContext()
    {
        var context = ((inner as JoiningFactory<TContext>)?.Inner ?? inner).CreateDbContext();
        if (ContextTransactions.IsJoined(context))
        {
            context.Dispose();
            throw new InvalidOperationException(
                $"'{inner.GetType().Name}' has created a context in the function's transaction. Call "
                    + "OutsideTransaction() on the factory that it wraps."
            );
        }

        if (ContextTransactions.Of(context) is { } transactions)
        {
            transactions.SeparateLease = context.ContextId;
        }
        else
        {
            PlainSaves.AllowRepeats(context);
        }

        return context;
    }
}
