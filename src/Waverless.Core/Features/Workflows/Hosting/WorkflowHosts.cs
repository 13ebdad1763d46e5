using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>Attaches the services of workflows to a run on first use.</summary>
internal sealed class WorkflowHosts(Func<InvocationRun, InvocationHosts, IWorkflowHost> open)
    : IPlugin
{
    public IWorkflowHost Open(InvocationHost host) => host.Run.Attach(open(host.Run, host.Node));
}

/// <summary>Gives functions access to workflows.</summary>
internal static class HostWorkflows
{
    extension(INodeHost host)
    {
        public IWorkflowHost Workflows =>
            ((InvocationHost)host).Run.Find<IWorkflowHost>()
            ?? host.Catalog.Plugins.Find<WorkflowHosts>()!.Open((InvocationHost)host);
    }
}
