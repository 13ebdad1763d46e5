using Waverless.Testing.Contracts.Storage;

namespace Waverless.Testing.Contracts;

/// <summary>Tests an implementation of <see cref="Kv.IStorageEngine"/>.</summary>
/// <param name="createPlace">Creates an empty place for data. The case disposes the place.</param>
public sealed class StorageEngineContract(Func<StoragePlace> createPlace)
    : ContractSuite("storage engine", typeof(StorageContract))
{
    internal Func<StoragePlace> CreatePlace { get; } =
        createPlace ?? throw new ArgumentNullException(nameof(createPlace));
}
