using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Scripts.Grants;

#pragma warning disable WVL900

public sealed class CSharpDeclarationTests
{
    [DeepRunFact]
    public async Task The_generated_methods_carry_values_beside_types_with_the_same_names()
    {
        await using var host = await ScriptTestHost.StartAsync(scripts =>
            new SampleGrants().AddTo(scripts.AddCSharp())
        );
        await host.DeployAsync(
            "app",
            Script.CSharp(
                """
                using Granted = Waverless.Scripts.Host;

                public class Host;
                public class Tree;
                public class Json;

                public static class Rules
                {
                    public static async Task<string> Run(ScriptContext context)
                    {
                        var grants = context.Grants;
                        await grants.NothingAsync();
                        var circle = new Granted.Circle("c", 2);
                        var figure = await grants.FigureAsync(new Granted.Group("g", [circle]));
                        var leaf = new Granted.Tree { Weight = 0 };
                        var tree = await grants.TreeAsync(new() { Children = { ["a"] = leaf } });
                        var defaults = await grants.DefaultsAsync(function: 3);
                        return string.Join(' ',
                            await grants.SumAsync([1, 2]), await grants.JoinAsync("-", "a", "b"),
                            await grants.FindAsync(0) is null, (await grants.LineAsync(new("a")))!.Count,
                            figure is Granted.Group { Parts: [Granted.Circle { Name: "c", Radius: 2 }] },
                            tree.Weight, tree.Children["a"]!.Weight, defaults.size, defaults.scale,
                            (await grants.PairAsync()).Item2!.IsOther);
                    }
                }
                """
            )
        );

        Assert.Equal("\"3 a-b True 1 True 7 0 Large 0.1 True\"", await host.CallAsync("app/run"));
    }
}
