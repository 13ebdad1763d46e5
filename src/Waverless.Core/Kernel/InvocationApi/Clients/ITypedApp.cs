using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Serialization;

namespace Waverless.Invocations;

/// <summary>An app whose functions have .NET signatures, which untyped callers must respect.</summary>
internal interface ITypedApp
{
    /// <summary>Returns the app of a function. Null if the node lacks it, or its runtime differs.</summary>
    static ITypedApp? Of(CatalogSnapshot? catalog, FunctionAddress function) =>
        catalog?.Apps.GetValueOrDefault(function.App)?.Loaded as ITypedApp;

    /// <summary>Lets <c>ReadJson</c> read a result by the rules of its function.</summary>
    static InvocationResult ForReadJson(
        CatalogSnapshot catalog,
        FunctionAddress function,
        in InvocationResult result
    ) =>
        Of(catalog, function)?.WithContracts(result)
        ?? result with
        {
            IsFromTypedScript = ScriptPeer.Of(catalog, function).IsTyped,
        };

    /// <summary>Returns the loss if a function would read an input as its base class, or null.</summary>
    Loss? FindLoss(FunctionAddress function, object? input);

    /// <summary>Returns the contract with which host code reads a result.</summary>
    JsonTypeInfo<T> ContractOf<T>(in InvocationResult result, JsonTypeInfo<T> declared);

    /// <summary>Lets <c>ReadJson</c> read a result that has the host's JSON form.</summary>
    InvocationResult WithContracts(in InvocationResult result);
}

/// <summary>The invoker of a node.</summary>
internal interface INodeInvoker : IFunctionInvoker
{
    CatalogSnapshot Catalog { get; }
}
