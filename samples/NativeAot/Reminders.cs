using Waverless.Functions;
using Waverless.Jobs.Methods;

namespace NativeAot;

/// <summary>A service with a job. A native program names the JSON context of the arguments.</summary>
[Functions("shop", Json = typeof(PayloadJson))]
internal interface IReminders
{
    [Job]
    string Remind(Order order, int days = 3);
}

internal sealed class Reminders : IReminders
{
    public string Remind(Order order, int days = 3) => $"{order.Item} arrives in {days} days";
}
