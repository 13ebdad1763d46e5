using System.Collections.Immutable;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

// A signature does not show all types that a function reads and returns. Therefore, the sensitive fields
// of a type are also declared when the type is used.
public sealed partial class FunctionContext
{
    /// <summary>Declares the sensitive fields of the type as which the payload is read.</summary>
    internal void ProtectPayload(JsonTypeInfo type) =>
        AddSensitive(SensitiveContract.Of(type).AsPayload);

    /// <summary>Declares the sensitive fields of a response that contains a value as JSON.</summary>
    internal InvocationResult Protect<T>(in InvocationResult result, T value, JsonTypeInfo type) =>
        Protect(result, SensitiveNamesOf(value, type));

    /// <summary>Returns the sensitive fields of a value in a response.</summary>
    internal static ImmutableArray<string> SensitiveNamesOf<T>(T value, JsonTypeInfo type)
    {
        var contract = SensitiveContract.Of(type);
        return contract.IsOpen && value is not null
            ? SensitiveContract.OfResponse(value, type)
            : contract.AsResponse;
    }

    /// <summary>Declares the sensitive fields of a response.</summary>
    internal InvocationResult Protect(in InvocationResult result, ImmutableArray<string> names)
    {
        if (names.IsEmpty)
        {
            return result;
        }

        // One response that is hidden as a whole must not hide the function's other responses.
        var isWhole = names.Contains(FunctionManifest.WholeResponse);
        AddSensitive(names.Remove(FunctionManifest.WholeResponse));

        // The response to an event can be stored as the result of a job. Another node, or this node
        // after a restart, must still be able to mask it.
        var isStored = _call.Event is not null && names.Except(_call.Function.Sensitive).Any();
        return isWhole || isStored
            ? result with
            {
                Head = (result.Head ?? new ResponseHead(200, [])).WithSensitive(names),
            }
            : result;
    }

    /// <summary>Returns an exception whose text contains no sensitive values of the input.</summary>
    internal Exception MaskSecrets(Exception exception) =>
        InvocationSecrets.Of(_call, (_host as INodeHost)?.Catalog, Payload)?.Mask(exception)
        ?? exception;

    private void AddSensitive(ImmutableArray<string> names)
    {
        if (!names.IsEmpty)
        {
            _call.App?.Functions.GetValueOrDefault(Address.Function)?.AddSensitive(names);
        }
    }
}
