using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed.Rules;

/// <summary>Replaces the JSON contracts that code has passed with those of the host.</summary>
internal sealed class HostContracts(HostJson json)
{
    /// <summary>Media type of a result in the host's JSON. An <c>IResult</c> also adds the charset.</summary>
    public const string MediaType = "application/json; charset=utf-8";

    public JsonTypeInfo Replace(JsonTypeInfo declared) => json.ContractOf(declared);

    /// <inheritdoc cref="ITypedApp.ContractOf"/>
    public JsonTypeInfo<T> ContractOf<T>(in InvocationResult result, JsonTypeInfo<T> declared) =>
        result is { Head: not null, ContentType: MediaType }
            ? (JsonTypeInfo<T>)Replace(declared)
            : declared;

    /// <inheritdoc cref="ITypedApp.WithContracts"/>
    public InvocationResult AttachTo(in InvocationResult result) =>
        result.ContentType == MediaType
            ? result with
            {
                Head = (result.Head ?? new(200, [])) with { Contracts = json.ContractOf },
            }
            : result;
}
