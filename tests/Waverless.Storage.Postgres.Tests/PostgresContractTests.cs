using Waverless.Contracts;
using Waverless.Testing.Contracts;

namespace Waverless.Storage.Postgres;

/// <summary>Runs the storage contract, except for cases about state that only a local store has.</summary>
public sealed class PostgresContractTests
{
    private static readonly StorageEngineContract Contract = new(() => new PostgresPlace())
    {
        Timeout = ShippedCases.Timeout,
    };

    public static TheoryData<string> Cases =>
        [
            .. Contract
                .Cases.Where(name =>
                    name.Split('.')[0] is not ("MaintenanceContract" or "TransferContract")
                )
                .Where(name => !name.Contains("token_secret", StringComparison.Ordinal)),
        ];

    [FullRunTheory]
    [MemberData(nameof(Cases))]
    public Task The_contract_holds(string name)
    {
        // Skips the test if PostgreSQL is not installed.
        _ = SharedServer.Server;
        return Contract.PassAsync(name);
    }
}
