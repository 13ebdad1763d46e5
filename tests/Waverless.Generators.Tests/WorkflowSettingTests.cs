using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Testing;
using Waverless.Workflows;

namespace Waverless.Generators;

public sealed class WorkflowSettingTests
{
    private const string Source = """
        using Waverless.Workflows;

        [Functions("shop")]
        public static class Shop
        {
            internal class Declined : Exception;

            [Workflow, AwaitsLibraries, FailsOn(typeof(FormatException)), FailsOn(typeof(Declined))]
            public static async Task Pay(WorkflowContext flow, string input)
            {
                await Library().ConfigureAwait(false);
                await flow.Step("next", () => Task.CompletedTask);
                throw input == "format" ? new FormatException() : new Declined();

                async Task Library() => await flow.Step("first", () => Task.CompletedTask);
            }

            public static void Add(Waverless.Hosting.IWaverlessBuilder waverless) => waverless.AddShop();
        }
        """;

    [FullRunFact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_generated_workflow_awaits_a_library_and_fails_on_its_declared_exceptions()
    {
        var compiled = Compiled.Of(Source);
        using var image = new MemoryStream();
        Assert.Empty(compiled.Complaints);
        Assert.Matches("AwaitsLibrariesAttribute", string.Concat(compiled.Files.Values));
        compiled.Output.Emit(image);
        var add = Assembly
            .Load(image.ToArray())
            .GetType("Shop")!
            .GetMethod("Add")!
            .CreateDelegate<Action<IWaverlessBuilder>>();
        await using var host = await WaverlessTestHost.StartAsync(add);
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        foreach (var input in new[] { "format", "declined" })
        {
            var id = await workflows.StartAsync("shop/pay", input);
            await Assert.ThrowsAsync<FailedEventsException>(() => host.RunUntilIdleAsync());

            Assert.Equal(WorkflowState.Failed, (await workflows.FindAsync("shop/pay", id))!.State);
        }
    }

    [Fact]
    public void A_private_exception_type_is_refused_with_its_fix()
    {
        var finding = Assert.Single(
            Compiled.Of(Source.Replace("internal class", "class")).Findings
        );

        Assert.Matches("'Declined'.*make the type internal", finding.GetMessage());
    }
}
