using Waverless.Invocations;
using Waverless.Runtime.Middleware;

namespace Waverless.Runtime;

/// <summary>Gives runtimes the middleware of a run.</summary>
internal static class HostMiddleware
{
    extension(INodeHost host)
    {
        /// <summary>Null if the host has no middleware, and for the turn of a workflow.</summary>
        public InvocationMiddleware? Middleware
        {
            get => ((InvocationHost)host).Filter as InvocationMiddleware;
            set => ((InvocationHost)host).Filter = value;
        }
    }
}
