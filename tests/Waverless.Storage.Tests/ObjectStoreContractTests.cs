using Waverless.Contracts;
using Waverless.Kv;
using Waverless.Storage.Objects;
using Waverless.Testing.Contracts;

namespace Waverless.Storage;

public sealed class ObjectStoreContractTests
{
    private static readonly ObjectStoreContract Memory = new(() =>
        Task.FromResult<IObjectStore>(new MemoryObjectStore())
    );

    public static TheoryData<string> Cases => [.. Memory.Cases];

    [Theory]
    [MemberData(nameof(Cases))]
    public Task The_store_in_memory_keeps_the_contract(string name) => Memory.PassAsync(name);

    [FullRunTheory]
    [MemberData(nameof(Cases))]
    public async Task The_folder_keeps_the_contract(string name)
    {
        Requires.Unix("concurrent writes of one file");
        var folder = Directory.CreateTempSubdirectory("objects");
        var store = new FolderObjectStore(Path.Combine(folder.FullName, FolderObjectStore.Name));
        var contract = new ObjectStoreContract(() => Task.FromResult<IObjectStore>(store))
        {
            ListLength = 30,
            Timeout = ShippedCases.Timeout,
        };
        try
        {
            await contract.PassAsync(name);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
