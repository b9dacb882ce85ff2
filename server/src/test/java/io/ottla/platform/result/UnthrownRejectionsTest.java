package io.ottla.platform.result;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeInstruction;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * A method that returns a rejection also compiles without {@code throw}, and then rejects nothing.
 */
class UnthrownRejectionsTest {
  private static final Set<String> REJECTIONS = Set.of("ServiceException", "ServiceError");

  @Test
  void serverDiscardsNoRejection() throws Exception {
    List<String> methods = new ArrayList<>();
    try (var files = Files.walk(classesOf(ServiceException.class))) {
      for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
        methods.addAll(discardingMethods(file));
      }
    }

    assertThat(methods).isEmpty();
  }

  @Test
  void findsADiscardedRejection() throws Exception {
    Runnable forgetsToThrow = () -> ServiceException.invalid("name", "name is empty");
    forgetsToThrow.run();

    Path file = classesOf(getClass()).resolve(getClass().getName().replace('.', '/') + ".class");

    assertThat(discardingMethods(file)).hasSize(1);
  }

  private static Path classesOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private static List<String> discardingMethods(Path file) throws IOException {
    ClassModel type = ClassFile.of().parse(file);
    List<String> methods = new ArrayList<>();
    for (MethodModel method : type.methods()) {
      boolean hasRejection = false;
      for (CodeElement element : method.code().map(code -> code.elementList()).orElse(List.of())) {
        if (element instanceof Instruction instruction) {
          if (hasRejection && instruction.opcode() == Opcode.POP) {
            methods.add(type.thisClass().asInternalName() + "." + method.methodName());
          }
          hasRejection =
              instruction instanceof InvokeInstruction call
                  && REJECTIONS.contains(call.typeSymbol().returnType().displayName());
        }
      }
    }
    return methods;
  }
}
