using Waverless.Entities;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Search;
using Waverless.Workflows;

namespace NativeAot;

/// <summary>Checks what the host's own code does with the data and functions of the shop.</summary>
internal static class Checks
{
    public static async Task<bool> RunAsync(IServiceProvider services)
    {
        var store = services.GetRequiredKeyedService<IKvStore>("shop");
        var jobs = services.GetRequiredService<IJobs>();

        await store.DeleteAsync(Customer.KeyOf(7));
        await store.AddAsync(new CustomerV1(7, "Berlin, Lindenstrasse 1"));
        var customer = await store
            .Query<Customer>()
            .Where(Customer.By.City == "Berlin")
            .FirstOrDefaultAsync();
        var passed = Show("an entity of an earlier version", customer?.Street, "Lindenstrasse 1");

        var order = new Order(7, "tea", 7);
        var packing = await jobs.EnqueueJsonAsync("shop/pack", order, PayloadJson.Default.Order);
        var packed = await jobs.WaitAsync(packing);
        passed &= Show(
            "a job",
            $"{packed?.Result?.Text}, {packed?.ProgressText}",
            "packed tea, tea is in the box"
        );

        var reminded = await jobs.WaitAsync(await jobs.EnqueueAsync(RemindersJobs.Remind(order)));
        passed &= Show("a method as a job", reminded?.Result?.Text, "tea arrives in 3 days");

        var workflows = services.GetRequiredService<IWorkflows>();
        var shipping = await workflows.StartAsync("shop/ship", order, PayloadJson.Default.Order);
        var output = services.GetRequiredService<IWorkOutputs>().OfWorkflow("shop/ship", shipping);
        var items = await output.FollowAsync().ToListAsync();
        passed &= Show("live output", items[0].Text, """{"amount":7,"card":"***"}""");

        var search = services.GetRequiredService<IWorkSearch>();
        var found = await search.ListWorkflowsAsync(new() { Tags = ["order:7"] });
        var status = found.Workflows[0].ReadCustomStatus(PayloadJson.Default.Order);
        passed &= Show("the status of a tagged workflow", status?.Item, "tea");

        // The request "cancel" has waited for the function that fails, and for the one that reports it.
        return passed
            & Show("a function for dead letters", await store.GetTextAsync("alert"), "no money");
    }

    public static bool Show(string what, string? came, string expected)
    {
        Console.WriteLine($"{what}: {came}");
        if (came != expected)
        {
            Console.WriteLine($"   FAILED: expected {expected}");
        }

        return came == expected;
    }
}
