using System.Text;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime.Managed;
using static Waverless.Runtime.Managed.GenericTypes;

namespace Waverless.Hosting.Views;

/// <summary>Applies <see cref="EnumNames"/> to the inputs and results of a .NET function.</summary>
/// <remarks>The methods return null if the type is unknown, or if nothing changes.</remarks>
internal sealed class NamedPayloads(CatalogSnapshot catalog, FunctionAddress address)
{
    private readonly ManagedFunction? _function = (
        ITypedApp.Of(catalog, address) as ManagedApp
    )?.Find(catalog.CurrentOf(address));

    public string? OfInput(ReadOnlyMemory<byte> json) =>
        Apply(
            json,
            ContractOf(_function?.Endpoint.Parameters.FirstOrDefault(one => one.IsJson)?.Type)
        );

    public string? OfResult(ReadOnlyMemory<byte> json) =>
        Apply(
            json,
            _function?.Endpoint.WorkflowResult ?? ContractOf(ValueOf(_function?.Method?.ReturnType))
        );

    private static Type? ValueOf(Type? type) =>
        type is null
            ? null
            : ArgumentOf(type, typeof(Task<>)) ?? ArgumentOf(type, typeof(ValueTask<>)) ?? type;

    private static string? Apply(ReadOnlyMemory<byte> json, JsonTypeInfo? type) =>
        EnumNames.Apply(json, type) is { } named ? Encoding.UTF8.GetString(named) : null;

    private JsonTypeInfo? ContractOf(Type? type) =>
        type is null ? null : SensitiveContract.Find(_function?.Json?.Invoke(), type);
}
