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

    /// <summary>Cases with thousands of commits, which only a deep run includes.</summary>
    private static readonly string[] LongCases =
    [
        "StoreBoundContract.A_range_condition_older_than",
        "ReopenContract.The_maximum_number_of_partitions",
    ];

    public static TheoryData<string> Cases =>
        [
            .. Contract
                .Cases.Where(name =>
                    name.Split('.')[0] is not ("MaintenanceContract" or "TransferContract")
                )
                .Where(name => !name.Contains("token_secret", StringComparison.Ordinal))
                .Where(name =>
                    DeepRun.IsSelected
                    || !LongCases.Any(start => name.StartsWith(start, StringComparison.Ordinal))
                ),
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
