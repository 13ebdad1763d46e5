using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace Waverless.EntityFrameworkCore;

/// <summary>Asks the execution strategy of a context about errors of its database.</summary>
internal static class ProviderErrors
{
    /// <summary>Returns whether the strategy would retry an error, or advises retries for it.</summary>
    /// <param name="context">A context without a transaction of Entity Framework Core.</param>
    /// <param name="error">The error, which the strategy receives from an operation without SQL.</param>
    public static bool IsTransient(DbContext context, DbException error)
    {
        var hasThrown = false;
        try
        {
            // A successful verification spares the delay and the log entry of a retry.
            return context
                .GetService<IExecutionStrategyFactory>()
                .Create()
                .Execute(0, (_, _) => ThrowOnce(), (_, _) => new ExecutionResult<bool>(true, true));
        }
        catch (Exception verdict)
        {
            // A provider's strategy without retries wraps only transient errors.
            return verdict is InvalidOperationException or RetryLimitExceededException
                && verdict.InnerException?.InnerException == error;
        }

        bool ThrowOnce()
        {
            if (hasThrown)
            {
                return true;
            }

            // Strategies unwrap this exception. Throwing the error itself would change its stack trace.
            hasThrown = true;
            throw new DbUpdateException(error.Message, error);
        }
    }
}
