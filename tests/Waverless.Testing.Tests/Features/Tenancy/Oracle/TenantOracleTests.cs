namespace Waverless.Testing.Tenancy;

/// <summary>Two tenants run a random program with the same ids and different values.</summary>
[ExpectsLog(
    LogId.EventFailed,
    LogId.DeadLetter,
    LogId.EventParked,
    LogId.EventLate,
    LogId.EventsUnread
)]
public sealed class TenantOracleTests
{
    private const int OperationCount = 240;

    private static readonly string[][] Names =
    [
        ["a", "ab"],
        ["müller", "müller/2"],
        ["x_1", "x"],
        ["T-1", "t-1"],
        ["a.b", "a%2Eb"],
    ];

    public static TheoryData<int> Seeds => [.. TestSeed.Range(3)];

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    public async Task A_tenant_observes_the_same_as_alone_and_as_in_a_host_without_tenants(int seed)
    {
        var (tenants, partitions) = (Names[seed % Names.Length], seed % 3 == 0 ? 64 : 1);
        var program = Generate(new Random(seed), tenants);

        var together = await OracleHost.RunAsync(program, tenants, partitions);

        foreach (var tenant in tenants)
        {
            await CompareAsync(tenant, "alone", partitions);
            await CompareAsync(tenant, "without tenants", null);
        }

        async Task CompareAsync(string tenant, string name, int? count)
        {
            var expected = (await OracleHost.RunAsync(program, [tenant], count))[tenant];
            var at = expected
                .Zip(together[tenant])
                .TakeWhile(two => two.First == two.Second)
                .Count();
            if (at < expected.Count)
            {
                Assert.Fail(
                    $"""
                    The tenant '{tenant}' observed a difference after {program[at]}.
                    together: {together[tenant][at]}
                    {name}: {expected[at]}
                    To repeat it, set {TestSeed.Variable}={seed} {TestSeed.CountVariable}=1. The operations:
                    {string.Join('\n', program[..(at + 1)])}
                    """
                );
            }
        }
    }

    [FullRunFact]
    public async Task Two_users_of_a_host_without_tenants_observe_each_other()
    {
        var program = Generate(new Random(1), Names[0]);

        var together = await OracleHost.RunAsync(program, Names[0], partitions: null);
        var alone = await OracleHost.RunAsync(program, ["ab"], partitions: null);

        // Only results count, because this host cannot assign background work to a user.
        Assert.NotEqual(ResultsOf(alone["ab"]), ResultsOf(together["ab"]));

        static IEnumerable<string> ResultsOf(List<string> seen) =>
            seen.Select(one => one.Split('\n')[0]);
    }

    private static List<OracleOperation> Generate(Random random, string[] tenants)
    {
        // Some kinds are more frequent in each program, so that their operations meet.
        var all = Enum.GetValues<OracleKind>();
        var frequent = all.Concat(all).Skip(random.Next(all.Length)).Take(6).ToArray();
        var program = new List<OracleOperation>();
        while (program.Count < OperationCount)
        {
            var kind =
                random.Next(12) == 0
                    ? OracleKind.Advance
                    : Pick(random.Next(2) == 0 ? all : frequent);
            var id = random.Next(3);
            random.Shuffle(tenants = [.. tenants]);
            foreach (var tenant in tenants.Take(random.Next(1, 3)))
            {
                program.Add(
                    new(
                        program.Count,
                        tenant,
                        Pick(Enum.GetValues<OracleCaller>()),
                        kind,
                        id,
                        random.Next(6)
                    )
                );
            }
        }

        return program;

        T Pick<T>(T[] values) => values[random.Next(values.Length)];
    }
}
