using Paxos.TestKit.Scenarios;

namespace Paxos.TestKit.Charts;

/// <summary>Draws a run as an SVG picture with a light and a dark theme. Each node has a lane, and time runs downwards.</summary>
public static class SvgChart
{
    public static string Render(ScenarioRun run) => new SvgDrawing(new ChartLayout(run), run).Draw();
}
