package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;

/** The allowed dependencies between Maven modules. */
class ModuleDependenciesTest {
  private static final String MAIN_DEPENDENCIES =
      "(/project | //profile)/dependencies/dependency[not(scope = 'test')]/artifactId";

  @Test
  void productDependsOnQaOnlyInTests() throws Exception {
    SourceTree tree = SourceTree.read();
    var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
    List<String> qaModules = new ArrayList<>();
    List<String> productDependencies = new ArrayList<>();

    for (Path file : tree.files().stream().filter(path -> path.endsWith("pom.xml")).toList()) {
      Document pom = parser.parse(tree.root().resolve(file).toFile());
      if (file.startsWith("qa")) {
        qaModules.addAll(select(pom, "/project/artifactId"));
      } else {
        productDependencies.addAll(select(pom, MAIN_DEPENDENCIES));
      }
    }

    assertThat(qaModules).contains("ottla-testkit", "ottla-tools");
    assertThat(productDependencies).contains("ottla-server").doesNotContainAnyElementsOf(qaModules);
  }

  private static List<String> select(Document pom, String path) throws XPathExpressionException {
    List<String> texts = new ArrayList<>();
    XPathFactory.newInstance()
        .newXPath()
        .evaluateExpression(path, pom, XPathNodes.class)
        .forEach(node -> texts.add(node.getTextContent()));
    return texts;
  }
}
