using Waverless.Contracts;
using Waverless.Kv;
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
}
