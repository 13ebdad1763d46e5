using Waverless.Contracts;
using Waverless.Testing.Contracts;

namespace Waverless.Scheduling;

/// <summary>Runs the scheduler contract for each built-in scheduler.</summary>
public sealed class SchedulerContractTests
{
    public static TheoryData<string> Names => [.. NewCatalog().Names];

    [FullRunTheory]
    [MemberData(nameof(Names))]
    public async Task The_contract_holds(string scheduler)
    {
        var contract = new SchedulerContract(() => NewCatalog().Find(scheduler))
        {
            HasKeyAffinity = scheduler is SchedulerNames.Hash or SchedulerNames.Straw2,
            Timeout = ShippedCases.Timeout,
        };

        var results = await contract.RunAllAsync();

        Assert.Equal(
            contract.HasKeyAffinity ? 0 : 1,
            results.Count(one => one.SkipReason is not null)
        );
    }

    private static SchedulerCatalog NewCatalog() => new([], new Random(1), TimeProvider.System);
}
