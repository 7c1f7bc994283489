import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import software.amazon.event.ruler.Machine;
import software.amazon.event.ruler.MachineComplexityEvaluator;

/** Reads a list of { pattern, events } as JSON, and prints each pattern's complexity and how it matches each event. */
public class Match {
  /** Two machines for one pattern with `$or` can answer differently, so each event is tried in several. */
  private static final int MACHINES = 20;
  /** The evaluator stops counting here. */
  private static final int HIGHEST_COMPLEXITY = 100;

  public static void main(String[] args) throws Exception {
    ObjectMapper json = new ObjectMapper();
    List<Object> results = new ArrayList<>();
    for (JsonNode trial : json.readTree(System.in)) {
      JsonNode events = trial.get("events");
      String[] matches = new String[events.size()];
      int complexity = 0;
      for (int count = 0; count < MACHINES; count++) {
        Machine machine = Machine.builder().build();
        machine.addRule("rule", trial.get("pattern").asText());
        complexity = Math.max(complexity, machine.evaluateComplexity(new MachineComplexityEvaluator(HIGHEST_COMPLEXITY)));
        for (int index = 0; index < matches.length; index++) {
          String answer = machine.rulesForJSONEvent(events.get(index).toString()).isEmpty() ? "never" : "always";
          matches[index] = count == 0 || answer.equals(matches[index]) ? answer : "sometimes";
        }
      }
      results.add(Map.of("complexity", complexity, "matches", matches));
    }
    System.out.println(json.writeValueAsString(results));
  }
}
