using Waverless.Kv;
using Waverless.Testing.Contracts.Objects;

namespace Waverless.Testing.Contracts;

/// <summary>Tests an implementation of <see cref="IObjectStore"/>.</summary>
/// <remarks>The cases write objects of up to 16 MiB, and do not delete them afterwards.</remarks>
/// <param name="createStore">Creates an empty store. The case disposes it if it is disposable.</param>
public sealed class ObjectStoreContract(Func<Task<IObjectStore>> createStore)
    : ContractSuite("object store", typeof(ObjectContract))
{
    /// <summary>Number of objects in the longest list. It should exceed one page of the service.</summary>
    /// <value>Default: 1,100.</value>
    public int ListLength { get; init; } = 1_100;

    internal Func<Task<IObjectStore>> CreateStore { get; } =
        createStore ?? throw new ArgumentNullException(nameof(createStore));
}
