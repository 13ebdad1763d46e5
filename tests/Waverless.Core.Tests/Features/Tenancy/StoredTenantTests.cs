using Waverless.Events;
using Waverless.Simulation;

namespace Waverless.Tenancy;

public sealed class StoredTenantTests
{
    [Theory]
    [InlineData("tenant=a", false)]
    [InlineData("other=b", false)]
    [InlineData("tenant=b", true)]
    public void Earlier_work_is_refused_if_it_carries_another_tenant_than_its_key(
        string scoped,
        bool isRefused
    )
    {
        var sim = new Sim { Tenants = new TenantContexts(new()) };
        sim.App("app").Function("run", f => f.OnMessage(), _ => Task.CompletedTask);
        var record = new EventRecord
        {
            Kind = EventKind.Message,
            Context = new() { Baggage = default(Baggage).With(BaggageTag.Scoped, scoped) },
        };

        sim.Run(async () =>
        {
            var app = (await sim.BootAsync()).Node.Catalog.Current.Apps["app"].Manifest;
            Assert.Equal(isRefused, TenantRule.FindStoredError(app, "a", record) is not null);
        });
    }
}
