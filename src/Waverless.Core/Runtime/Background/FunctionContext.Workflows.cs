using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

public sealed partial class FunctionContext
{
    /// <summary>Host of the invocation.</summary>
    internal IInvocationHost Host => _host;

    /// <summary>Cancelled when the caller cancels the invocation or the node stops.</summary>
    internal CancellationToken CallerToken => _caller;

    /// <summary>Creates a service scope that is separate from the invocation's scope.</summary>
    internal AsyncServiceScope CreateScope() => _environment.Scopes.CreateAsyncScope();

    /// <summary>Disposes a scope from <see cref="CreateScope"/>. Logs exceptions of its services.</summary>
    internal async ValueTask DisposeScopeAsync(AsyncServiceScope scope)
    {
        try
        {
            await scope.DisposeAsync();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            _environment.Log.ReleaseFailed(failure, Address, _call.Id);
        }
    }
}
