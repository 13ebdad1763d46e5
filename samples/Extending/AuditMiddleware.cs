using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Middleware;

namespace Extending;

/// <summary>Counts additions. A run that fails or has a conflict also rolls back its count.</summary>
internal sealed class AuditMiddleware(ILogger<AuditMiddleware> log) : IFunctionMiddleware
{
    public async ValueTask<InvocationResult> InvokeAsync(
        MiddlewareContext context,
        MiddlewareNext next
    )
    {
        using var scope = log.BeginScope(context.Address);
        if (context.Function is { Address.Function: "add" } function)
        {
            await function.SetJsonAsync(
                "additions",
                await function.GetJsonAsync<int>("additions") + 1
            );
        }

        return await next(context);
    }
}
