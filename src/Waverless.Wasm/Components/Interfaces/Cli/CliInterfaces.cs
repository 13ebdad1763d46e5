using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Implements <c>wasi:cli</c>, with the same streams and variables as for modules.</summary>
internal static class CliInterfaces
{
    internal static void AddTo(WitWorld world)
    {
        world.Add("wasi:cli/run@0.2", wit => wit.Export(new CommandEntry()));
        world.Add("wasi:cli/run@0.3", wit => wit.Export(new AsyncCommandEntry()));
        AddStream(world, "stdin", "input", () => new StandardInput());
        AddStream(world, "stdout", "output", () => new StandardOutput(isError: false));
        AddStream(world, "stderr", "output", () => new StandardOutput(isError: true));
        AsyncStandardStreams.AddTo(world);

        // Streams that go to the log are reported as terminals, so that guests flush each line. WASI 0.3's
        // tests require that a command has no terminal, and the end of a command flushes its streams.
        AddCommon(world, "0.2", isErrorTerminal: _ => true);
        AddCommon(world, "0.3", isErrorTerminal: IsHandler);
    }

    private static bool IsHandler(GuestContext guest) => !CommandEntry.IsRunning(guest);

    private static void AddCommon(
        WitWorld world,
        string version,
        Func<GuestContext, bool> isErrorTerminal
    )
    {
        world.Add($"wasi:cli/environment@{version}", DeclareEnvironment);
        world.Add($"wasi:cli/exit@{version}", DeclareExit);
        world.Add(
            $"wasi:cli/terminal-input@{version}",
            wit => wit.Resource<GuestTerminal>("terminal-input")
        );
        world.Add(
            $"wasi:cli/terminal-output@{version}",
            wit => wit.Resource<GuestTerminal>("terminal-output")
        );
        AddTerminal("stdin", "input", _ => false);
        AddTerminal("stdout", "output", IsHandler);
        AddTerminal("stderr", "output", isErrorTerminal);

        void AddTerminal(string name, string direction, Func<GuestContext, bool> isTerminal) =>
            world.Add(
                $"wasi:cli/terminal-{name}@{version}",
                wit =>
                {
                    wit.Use($"wasi:cli/terminal-{direction}@{version}", $"terminal-{direction}");
                    wit.Function(
                        $"get-terminal-{name}",
                        $"() -> option<terminal-{direction}>",
                        (guest, _) =>
                            isTerminal(guest)
                                ? WitValue.Some(WitValue.Own(new GuestTerminal()))
                                : WitValue.None
                    );
                }
            );
    }

    private static void AddStream(
        WitWorld world,
        string name,
        string direction,
        Func<WasiStream> open
    ) =>
        world.Add(
            $"wasi:cli/{name}@0.2",
            wit =>
            {
                wit.Use("wasi:io/streams", $"{direction}-stream");
                wit.Function(
                    $"get-{name}",
                    $"() -> {direction}-stream",
                    (_, _) => WitValue.Own(open())
                );
            }
        );

    private static void DeclareEnvironment(WitInterface wit)
    {
        wit.Function(
            "get-environment",
            "() -> list<tuple<string, string>>",
            (guest, _) => GetVariables(guest)
        );
        wit.Function(
            "get-arguments",
            "() -> list<string>",
            (guest, _) =>
                WitValue.List(
                    Array.ConvertAll(WasiEnvironment.ArgumentsOf(guest), text => (WitValue)text)
                )
        );
        wit.Function("initial-cwd", "() -> option<string>", (_, _) => WitValue.Some("/"));

        // The function of WASI 0.3, whose tests require no folder. C libraries then start in the root.
        wit.Function("get-initial-cwd", "() -> option<string>", (_, _) => WitValue.None);
    }

    private static WitValue GetVariables(GuestContext guest) =>
        WitValue.List([
            .. GuestVariables
                .Pairs(guest, CommandEntry.IsRunning(guest))
                .Select(variable => WitValue.Record(variable.Name, variable.Value)),
        ]);

    private static void DeclareExit(WitInterface wit)
    {
        wit.Function(
            "exit",
            "(result)",
            (guest, arguments) => throw WasiFunctions.Exit(guest, arguments[0].IsOk ? 0 : 1)
        );
        wit.Function(
            "exit-with-code",
            "(u8)",
            (guest, arguments) => throw WasiFunctions.Exit(guest, arguments[0].S32)
        );
    }
}

/// <summary>The resources <c>terminal-input</c> and <c>terminal-output</c>, which have no methods.</summary>
internal sealed class GuestTerminal;
