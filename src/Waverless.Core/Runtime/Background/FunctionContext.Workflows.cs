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

    /// <summary>
    /// Keeps the invocation from ending until the result is disposed. Needed for each direct use of
    /// <see cref="Host"/> after an asynchronous wait.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The invocation has ended.</exception>
    internal HostUse UseHost() =>
        _gate.TryBegin()
            ? new HostUse(this)
            : throw new ObjectDisposedException(
                nameof(IInvocationHost),
                CallGate.Ended(Address).Message
            );

    /// <summary>Creates a service scope that is separate from the invocation's scope.</summary>
    internal AsyncServiceScope CreateScope()
    {
        (_host as INodeHost)?.ExpectLogs();
        return _environment.Scopes.CreateAsyncScope();
    }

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

    /// <summary>An operation on the host that is in progress.</summary>
    internal readonly struct HostUse(FunctionContext context) : IDisposable
    {
        public void Dispose() => context._gate.End();
    }
}
