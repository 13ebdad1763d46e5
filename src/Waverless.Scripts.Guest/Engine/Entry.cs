using System.Runtime.InteropServices;

namespace Waverless.Scripts.Engine;

/// <summary>Runs the host's commands. The host ends the sandbox at a message about a failure.</summary>
internal static unsafe class Entry
{
    public static void Run(Message* message)
    {
        try
        {
            Dispatch(*message);
        }
        catch (Exception failure) when (message->Command != Command.Boot)
        {
            FunctionCall.Fail(failure);
        }
    }

    private static void Dispatch(Message message)
    {
        switch (message.Command)
        {
            case Command.Boot:
                Redirects.Install();
                Cultures.Install();
                Calendars.Install();
                ChineseSorting.Install();
                TimeZones.Install();
                Scheduler.Install();
                ConsoleLog.Install();
                WarmUp.Run();
                Mono.EnableSymbols();
                ImageState.Settle();
                break;
            case Command.Load:
                ScriptLoader.Add(Host.Take(message.Body), Host.Take(message.Json));
                break;
            case Command.Prepare:
                int[] tokens = [.. MemoryMarshal.Cast<byte, int>(Host.Read(message.Body))];
                ScriptLoader.Prepare(tokens, (Preparation)message.Number);
                ImageState.Settle();
                break;
            case Command.Start:
                FunctionCall.Current = new(ScriptLoader.Functions[message.Number]);
                FunctionCall.Current.Start(Host.Read(message.Body), (InputTraits)message.Flag);
                break;
            case Command.Resume:
                Scheduler.OnReply(message.Number);
                Host.Complete(message);
                FunctionCall.Current!.Continue();
                break;
        }
    }
}
