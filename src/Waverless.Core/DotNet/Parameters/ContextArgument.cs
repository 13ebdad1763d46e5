using System.Security.Claims;
using Waverless.Kv;

namespace Waverless.Runtime.Managed;

/// <summary>Binds parameters for the invocation's context and its properties.</summary>
internal static class ContextArgument
{
    /// <summary>
    /// Binds a parameter. Returns null if the context does not provide a value of its type.
    /// </summary>
    public static ParameterBinder? TryBind(FunctionParameter parameter)
    {
        if (parameter.Type == typeof(FunctionContext))
        {
            return static context => context;
        }

        if (parameter.Type == typeof(CancellationToken))
        {
            return static context => context.CancellationToken;
        }

        if (parameter.Type == typeof(IReadOnlyList<FunctionEvent>))
        {
            return static context => context.Events;
        }

        if (parameter.Type == typeof(ClaimsPrincipal))
        {
            return parameter.IsOptional
                ? static context => context.User
                : static context => context.User ?? new ClaimsPrincipal(new ClaimsIdentity());
        }

        if (parameter.Type == typeof(KvKey?))
        {
            return static context => context.Key;
        }

        return parameter.Type == typeof(KvKey) ? static context => context.GetKey() : null;
    }
}
