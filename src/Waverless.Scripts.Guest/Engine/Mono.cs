namespace Waverless.Scripts.Engine;

internal static unsafe class Mono
{
    public static void SendToHost(int kind, int message) =>
        ((delegate* unmanaged<int, int, void>)4429)(kind, message);
}
