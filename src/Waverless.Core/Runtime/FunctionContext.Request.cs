using System.Security.Claims;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

public sealed partial class FunctionContext
{
    private RequestValues? _values;
    private List<KeyValuePair<string, string>>? _fieldErrors;

    /// <summary>
    /// User that sent the HTTP request. If the function runs on another node, or after the request
    /// has ended, the user has the same claims, but no tokens. The function must declare
    /// <see cref="FunctionBuilder.ReadsUser"/> or have a <see cref="ClaimsPrincipal"/> parameter.
    /// </summary>
    /// <value>
    /// Null if the function was started by something other than an HTTP request. Anonymous users
    /// have no authenticated identity.
    /// </value>
    public ClaimsPrincipal? User => Values?.User;

    /// <summary>Fields of the input that are not valid, with the reasons.</summary>
    internal List<KeyValuePair<string, string>> FieldErrors => _fieldErrors ??= [];

    /// <summary>Whether a part of the input is not valid.</summary>
    internal bool IsInvalid => _fieldErrors is { Count: > 0 };

    /// <summary>Executes ASP.NET Core <c>IResult</c> values that the function returns.</summary>
    internal HostResults HostResults => _environment.Results;

    /// <summary>Route values, headers and user of the HTTP request. Null if there are none.</summary>
    internal RequestValues? Values => _values ??= RequestInput.ValuesOf(_call);

    /// <summary>
    /// Checks that the function may read a key. Returns the app that owns the key, and the key
    /// without its <c>@app/</c> prefix.
    /// </summary>
    /// <exception cref="InvocationRefusedException">The function may not read the key.</exception>
    internal (string App, KvKey Key) DemandRead(KvKey key)
    {
        var function = _call.App?.Functions.GetValueOrDefault(Address.Function);
        var own = _call.Event is { } cause && cause.Kind.IsKeyChange() ? cause.Key : default;
        if (
            function?.Capabilities.Check(key.Span, KeyOperations.Get, own.Span) is
            { Allowed: false } check
        )
        {
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, check.Denial!);
        }

        return QualifiedKey.TrySplit(key.Span, out var other, out _) && !other.IsEmpty
            ? (Encoding.UTF8.GetString(other), new KvKey(key.Utf8[(other.Length + 2)..]))
            : (Address.App, key);
    }
}
